import DistributedLocks
import NetworkSupport
import Synchronization

// The ACL of the nodes that the store creates. An inherited one is read once for each session, before its first node.

extension ZooKeeperStore {
    struct SessionAccess {
        let session: Int64?
        let rules: [AccessRule]
    }

    var access: [AccessRule] {
        switch configuration.access {
        case .open: [.open]
        case .creator: [.creator]
        // Servers refuse an empty ACL, so no node is created without the rules.
        case .inherit: inheritedAccess.withLock { $0?.rules } ?? []
        }
    }

    var lacksAccess: Bool {
        guard configuration.access == .inherit else { return false }
        return inheritedAccess.withLock { $0 }.map { $0.session != client.view.id } ?? true
    }

    /// Reads the ACL to inherit. `send` takes absolute paths, and throws when the caller's time is up.
    func readAccess(send: ([Operation]) async throws -> [RequestBatch.Outcome]) async throws {
        let operations = InheritedAccess(configuration.chroot).operations
        while true {
            switch InheritedAccess.result(of: try await send(operations)) {
            case .rules(let rules):
                let access = SessionAccess(session: client.view.id, rules: rules)
                return inheritedAccess.withLock { $0 = access }
            case .masked: throw refusal("the server masks it; give this user the permission admin there")
            case .failed(.noAuth): throw refusal("this client may not read it; \(configuration.permissionAdvice)")
            case .failed(let error) where !error.isTransient: throw translate(error)
            // The server is busy, or an answer got lost.
            case .failed, nil: try await clock.sleep(for: Self.pause)
            }
        }
    }

    private func refusal(_ cause: String) -> LockError {
        let options = "or add acl=creator to the URL for locks of this user alone, or acl=open for locks of all clients"
        let reason = "locks inherit the ACL of the URL's path, but \(cause); \(options)"
        return .denied(store: label, reason: "\(reason) \(ServerError.noAuth.cause)")
    }
}
