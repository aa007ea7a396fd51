/// The processes that run under a lock: the command of `dlock run` (``ChildProcess``), or the script of `dlock hold`
/// (``HeldWork``).
///
/// This work must end before its lease expires, and `dlock` normally ends it. But a `dlock` that is suspended (SIGSTOP)
/// or hangs can neither renew the lease nor send a signal. So each kind of work comes with a guard: a separate process
/// that knows the deadlines in advance, and sends the signals in that case.
protocol GuardedWork: Sendable {
    /// Tells the guard when to send TERM to the work, and when KILL. ``LossWatch`` calls this when the work begins, and
    /// again when a renewal moves the deadlines.
    ///
    /// Each call replaces the previous deadlines, and `nil` means that there are none. A call after the guard has been
    /// dismissed does nothing.
    func setDeadlines(_ deadlines: GuardDeadlines?)
}

extension ChildProcess: GuardedWork {}
