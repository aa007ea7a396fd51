extension ChildMachine {
    /// An event of a supervised run.
    ///
    /// `isForeground` tells whether the process group of this process, not that of the child, is the foreground group
    /// of the terminal at that moment.
    enum Event: Sendable, Hashable {
        /// This process has received this signal.
        case received(Int32)
        /// This signal has stopped the child.
        case stopped(Int32, isForeground: Bool)
        /// The child runs again after a stop.
        case continued(isForeground: Bool)
        /// The child has ended.
        case ended(ChildExit)
        /// Nothing that belongs to the command can still run, as an answer to ``Effect/awaitGroup``.
        case groupEnded
        /// The group still runs a while after the end of the command, as an answer to ``Effect/limitGroup``.
        case groupLingers
        /// The group has had as long to end as the user allows, as an answer to ``Effect/limitGroup`` or
        /// ``Effect/limitGrace``.
        case groupLimitReached
        /// The holder of the lock has given an order.
        case ordered(ChildOrder)
        /// This process has been resumed, as an answer to ``Effect/stopSelf``, ``Effect/stopJob`` or
        /// ``Effect/checkResumption``.
        ///
        /// `mayContinue` tells whether the lock is still held.
        case resumed(mayContinue: Bool, isForeground: Bool)
        /// The kernel has refused to stop this process, as an answer to ``Effect/stopSelf`` or ``Effect/stopJob``.
        ///
        /// The kernel refuses if the process group is orphaned, because no shell would ever resume it.
        case stopRefused(mayContinue: Bool, isForeground: Bool)
    }
}
