package import DistributedLocks

extension StoreCapabilities {
    /// The capabilities that all stores built on ``QueueClient`` start from (Redis, PostgreSQL and Kubernetes): every
    /// lock mode (`permit` is one place of a semaphore), waiters in FIFO order, and leases from 100 ms to 30 days.
    ///
    /// `supportingNext()` adds that a waiter may ask to go ahead of all ordinary ones (`--next`). That capability is
    /// not public, so the initializer has no parameter for it.
    package static let leasedQueue = StoreCapabilities(
        modes: [.exclusive, .shared, .permit],
        ordering: .fifo,
        lifetime: .expiring(.milliseconds(100) ... .seconds(30 * 86_400)),
        listsNames: true,
        forcesRelease: true,
        // A holder is notified when another client ends its lock.
        signalsLoss: true,
        // The store can carry out a release at a later time, for `--hold-at-least`.
        releasesLater: true,
        // A holder is notified when another client waits.
        signalsContention: true,
        // A lease can outlive its process, and another process can renew or release it.
        detachesLeases: true,
        // A small text can be stored beside a lock, such as the last run of a job.
        keepsNotes: true,
        // A holder can change between shared and exclusive.
        changesModes: true,
        // An observer is notified when the status of a lock changes.
        signalsChanges: true,
        maximumLabelLength: Holder.maximumLabelLength
    ).supportingNext()
}
