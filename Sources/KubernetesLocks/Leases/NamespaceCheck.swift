import DistributedLocks
import Synchronization

/// Distinguishes a namespace that does not exist from one without Leases, so that a mistyped name does not look idle.
/// The server answers reads of Leases alike in both cases, so this class gets the namespace itself.
///
/// The check is best effort: only a reply that the namespace is missing makes it fail.
final class NamespaceCheck: Sendable {
    private let api: APIClient
    /// Whether further requests are useless, since the namespace exists or this client cannot find out.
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
