/// Why a lease has ended before its holder released it.
@nonexhaustive
public enum LossReason: Hashable, Sendable {
    /// No renewal was confirmed before the lease's deadline.
    case expired
    /// No renewal was confirmed before the lease's deadline, since the store denied access; with the store's reason.
    case denied(String)
    /// No renewal was confirmed before the lease's deadline, since the store answered with an error; with that error.
    case storeFailed(String)
    /// The lease reached its `holdAtMost`.
    case heldTooLong
    /// The lock was released by force.
    case revoked
    /// The record of the claim in the store is gone, or belongs to another owner.
    case removed
    /// The store's session, on which the claim depended, has ended.
    case sessionEnded
    /// The store no longer has the ``DetachedLease``: it has expired, or has been released.
    case ended
    /// The store, or the lock service, was closed while the lease was held. A closed service keeps the lock of a body
    /// until that has returned.
    case closed

    /// Whether the lease has ended because no renewal was confirmed.
    package var isExpiry: Bool {
        switch self {
        case .expired, .denied, .storeFailed: true
        default: false
        }
    }

    /// Whether the store has said that the claim is gone, at a time that is not known. This process itself ends a lease
    /// for the other reasons, so the lock has protected all work that ended before.
    package var isReportedByStore: Bool {
        switch self {
        case .revoked, .removed, .sessionEnded, .ended: true
        case .expired, .denied, .storeFailed, .heldTooLong, .closed: false
        }
    }
}

extension LossReason: CustomStringConvertible {
    /// For example `its lease expired before a renewal was confirmed`.
    public var description: String {
        switch self {
        case .expired: "its lease expired before a renewal was confirmed"
        case .denied(let reason): "its lease expired, since the store denied access: \(reason)"
        case .storeFailed(let reason): "its lease expired, since the store refused to renew it: \(reason)"
        case .heldTooLong: "it was held for longer than holdAtMost allows"
        case .revoked: "it was released by force"
        case .removed: "its record in the store was removed or replaced"
        case .sessionEnded: "the store's session ended"
        case .ended: "its lease has expired, or has been released"
        case .closed: "the store was closed"
        }
    }
}
