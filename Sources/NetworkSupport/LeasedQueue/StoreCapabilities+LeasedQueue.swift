package import DistributedLocks

extension StoreCapabilities {
    /// All modes, in order, with leases from 100 ms to 30 days.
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
