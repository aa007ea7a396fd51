import DistributedLocks
import Synchronization

/// Tells a namespace that does not exist from one without Leases. The server answers reads of both alike.
final class NamespaceCheck: Sendable {
    private let api: APIClient
    private let isSettled = Atomic(false)

    init(_ api: APIClient) { self.api = api }

    /// Throws if the namespace is missing. Most Roles forbid the request, so it is not repeated after a denial.
    func check(hasLeases: Bool) async throws(LockError) {
        if hasLeases { isSettled.store(true, ordering: .relaxed) }
        guard !isSettled.load(ordering: .relaxed) else { return }
        let name = api.cluster.configuration.namespace ?? ""
        let reply: APIClient.Reply
        do {
            reply = try await api.send(
                APIRequest(verb: .get, path: "/api/v1/namespaces/\(name)", resource: "namespaces")
            )
        } catch {
            if !error.error.isOutage { isSettled.store(true, ordering: .relaxed) }
            return
        }
        guard reply.body != nil else {
            let reason = "the namespace \"\(name)\" does not exist; create it, or correct the URL"
            throw LockError.storeFailed(store: api.label, reason: reason).caused(by: .server(code: "404"))
        }
        isSettled.store(true, ordering: .relaxed)
    }
}
