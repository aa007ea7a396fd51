import DistributedLocks

/// Why the changes of ``ZooKeeperStore/write(_:while:)`` were not made, though the lock is held. None of them was.
public struct GuardedWriteError: Error, Hashable, Sendable {
    /// Why a change has failed.
    @nonexhaustive
    public enum Reason: Hashable, Sendable {
        /// There is no such node, or, for one to be created, no parent.
        case missing
        /// There is such a node already.
        case exists
        /// The node has another version.
        case otherVersion
        /// The node has children.
        case hasChildren
        /// The ACL of the node does not allow it.
        case denied
        /// Something else: the code of the error as ZooKeeper's clients know it, below zero.
        case other(code: Int32)
    }

    /// Which change, counted from zero.
    public let index: Int
    /// That change.
    public let change: GuardedChange
    /// Why it has failed.
    public let reason: Reason

    init(index: Int, change: GuardedChange, error: ServerError) {
        self.index = index
        self.change = change
        reason =
            switch error {
            case .noNode: .missing
            case .nodeExists: .exists
            case .badVersion: .otherVersion
            case .notEmpty: .hasChildren
            case .noAuth: .denied
            default: .other(code: error.rawValue)
            }
    }
}

extension GuardedWriteError: CustomStringConvertible {
    /// For example `nothing was written: /app/state has another version`.
    public var description: String {
        let matter =
            switch reason {
            case .missing: "there is no such node, or none above it"
            case .exists: "the node exists already"
            case .otherVersion: "the node has another version"
            case .hasChildren: "the node has children"
            case .denied: "no permission for this change of the node"
            case .other(let code): "\(ServerError(rawValue: code))"
            }
        return "nothing was written, because of \(excerpt(change.path)): \(matter)"
    }
}
