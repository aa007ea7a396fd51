extension ChildMachine {
    /// An input of ``ChildMachine``, the pure state machine with which `dlock` ("this process") supervises the command
    /// that it runs under a lock. The "child" is the command's first process, and has a process group of its own.
    ///
    /// `isForeground` tells whether the process group of this process, not that of the child, is the foreground group
    /// of the terminal at that moment.
    enum Event: Sendable, Hashable {
        /// This process has received this signal.
        case received(Int32)
        /// The child was stopped by the given signal.
        case stopped(Int32, isForeground: Bool)
        /// The child runs again after a stop.
        case continued(isForeground: Bool)
        /// The child has ended.
        case ended(ChildExit)
        /// Nothing that belongs to the command can still run, as an answer to ``Effect/awaitGroup``.
        case groupEnded
        /// The child ended a while ago, but others of its group still run, as an answer to ``Effect/limitGroup``.
        case groupLingers
        /// The group has had as long to end as the user allows, as an answer to ``Effect/limitGroup`` or
        /// ``Effect/limitGrace``.
        case groupLimitReached
        /// The code that watches the lock has ordered a signal for the child, for example TERM because the lock is
        /// lost.
        case ordered(ChildOrder)
        /// This process has been resumed, as an answer to ``Effect/stopSelf``, ``Effect/stopJob`` or
        /// ``Effect/checkResumption``.
        ///
        /// `mayContinue` tells whether the lock is still held, so that the child may run again.
        case resumed(mayContinue: Bool, isForeground: Bool)
        /// The kernel has refused to stop this process, as an answer to ``Effect/stopSelf`` or ``Effect/stopJob``.
        ///
        /// The kernel refuses if the process group is orphaned, because no shell would ever resume it.
        case stopRefused(mayContinue: Bool, isForeground: Bool)
    }
}
