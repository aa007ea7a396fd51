import DistributedLocks

/// The requests that create the chroot and the nodes above it, and what their answers mean. They are safe to repeat.
struct ChrootCreation: Sendable {
    /// The requests; their paths are absolute.
    let operations: [Operation]

    /// Takes the path of the chroot, and the ACL for its node.
    init(_ chroot: String, access: [AccessRule]) {
        let parts = chroot.pathParts
        let paths = parts.indices.map { "/" + parts[...$0].joined(separator: "/") }
        // The nodes above are shared with others, whom the creator's rights would lock out.
        let parents = access == [.creator] ? [.open] : access
        operations = paths.map { path in
            Operation.create(path: path, access: path == paths.last ? access : parents, mode: .persistent)
        }
    }

    /// Why the chroot does not exist; `nil` if it does.
    static func failure(in answers: [Answer]) -> ServerError? {
        // A client needs no permission to create a node that exists, so only errors after the last such node count.
        var errors: [ServerError] = []
        for answer in answers {
            switch answer.result {
            case .success, .failure(.nodeExists): errors = []
            case .failure(let error): errors.append(error)
            }
        }
        // After a transient error it is unknown whether the other errors matter.
        return errors.first(where: \.isTransient) ?? errors.first
    }
}
