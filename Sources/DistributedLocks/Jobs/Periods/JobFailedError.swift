/// The named slot of an at-most-once job has had its run, which has failed or was interrupted. So the work is not done,
/// and this call has not repeated it.
public struct JobFailedError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The name of the lock.
    public let name: LockName
    /// The run that has failed.
    public let run: OnceRun

    /// For example `the run of "migrate" for v2 has failed with exit code 1, and is not retried; …`.
    public var description: String {
        printable(
            """
            the run of "\(name)" for \(run.slotText) has \(run.failureText), and is not retried; repeat it with rerun, \
            or make the job run at least once
            """
        )
    }
}
