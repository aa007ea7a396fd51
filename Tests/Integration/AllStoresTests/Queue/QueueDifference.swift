import DistributedLocks

/// The known differences between the queues. The comparison hides these, and no others.
enum QueueDifference: Sendable {
    /// A claim that goes next can pass all waiters, and join the holders at once. The memory store first reports it as
    /// queued. The servers report only its grant.
    case reportsQueuedBeforeImmediateGrant
    /// A claim with another number of permits is refused while permits are held. Swift and Lua also refuse it while claims
    /// for permits only wait, behind a writer or readers. SQL queues it then, and grants it once the others have left.
    case waitersFixNoLimit
}
