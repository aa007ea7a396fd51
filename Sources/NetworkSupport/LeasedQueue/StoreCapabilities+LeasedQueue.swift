package import DistributedLocks

extension StoreCapabilities {
    /// The capabilities that all stores built on ``QueueClient`` start from (Redis, PostgreSQL and Kubernetes): every
    /// lock mode, waiters in FIFO order, and leases from 100 ms to 30 days.
    package static let leasedQueue = StoreCapabilities(
        modes: [.exclusive, .shared, .permit],
        ordering: .fifo,
        lifetime: .expiring(.milliseconds(100) ... .seconds(30 * 86_400)),
        listsNames: true,
        forcesRelease: true,
        signalsLoss: true,
        releasesLater: true,
        signalsContention: true,
        detachesLeases: true,
        keepsNotes: true,
        changesModes: true,
        signalsChanges: true,
        maximumLabelLength: Holder.maximumLabelLength
    ).supportingNext()
}
