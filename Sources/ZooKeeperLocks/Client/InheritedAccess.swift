import DistributedLocks

/// The requests that find the ACL for new nodes, and what their answers mean: a value without I/O. ZooKeeper's own
/// ACLs are not inherited, so a lock below a protected path would be open to all.
struct InheritedAccess: Sendable {
    enum Result: Hashable {
        case rules([AccessRule])
        /// The server shows the hashes of passwords only to a client with the permission `admin`.
        case masked
        case failed(ServerError)
    }

    /// The requests for the URL's path and each of its parents; their paths are absolute.
    let operations: [Operation]

    init(_ chroot: String) {
        let parts = chroot.pathParts
        operations = (0...parts.count).reversed().map {
            .getAccess(path: "/" + parts.prefix($0).joined(separator: "/"))
        }
    }

    /// `nil` if an answer that matters got lost.
    static func result(of outcomes: [RequestBatch.Outcome]) -> Result? {
        switch outcomes.first(where: { $0.answered != .failure(.noNode) })?.answered {
        case .success(.access(let rules))?:
            let isMasked = rules.contains { $0.scheme == "digest" && $0.identity.hasSuffix(":x") }
            return isMasked ? .masked : .rules(rules.map(forLocks))
        case .failure(let error)?: return .failed(error)
        default: return nil
        }
    }

    /// A client that may take a lock must be able to release it.
    private static func forLocks(_ rule: AccessRule) -> AccessRule {
        var rule = rule
        if rule.permissions.contains(.create) { rule.permissions = .all }
        return rule
    }
}
