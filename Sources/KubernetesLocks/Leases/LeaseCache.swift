import DistributedLocks
import NetworkSupport
import Synchronization

/// Reads Leases, and keeps the latest view of each.
final class LeaseCache: Sendable {
    private struct State {
        var views: [LockName: LeaseView] = [:]
        var limit = 256
    }

    let api: APIClient
    /// Identifies this store object in records and labels.
    let client: UInt64
    private let state = Mutex(State())

    init(_ api: APIClient) { (self.api, client) = (api, api.platform.random.next()) }

    subscript(name: LockName) -> LeaseView? { state.withLock { $0.views[name] } }

    func path(of name: LockName) -> String { "\(api.cluster.leases)/\(name.leaseName)" }

    func read(_ name: LockName) async throws -> LeaseView {
        try take(await api.read(APIRequest(verb: .get, path: path(of: name))), of: name)
    }

    func listRequest(_ query: [String: String]) -> APIRequest {
        APIRequest(verb: .list, path: api.cluster.leases, query: query.merging(["limit": "64"]) { $1 })
    }

    /// One page of Leases, without those that cannot be read, and the start of the next one.
    func page(in reply: APIClient.Reply) -> (views: [LeaseView], next: String?) {
        let objects = reply.body?["items"].elements.compactMap { try? LeaseObject($0) } ?? []
        let views = objects.map { view($0.annotation.name, $0, after: self[$0.annotation.name], reply.server) }
        return (views, reply.body?["metadata"]["continue"].string)
    }

    func take(_ reply: APIClient.Reply, of name: LockName) throws(LockError) -> LeaseView {
        let object: LeaseObject?
        do throws(LeaseProblem) {
            object = try reply.body.map(LeaseObject.init)
            guard [name.text, name.leaseName].contains(object?.annotation.name.text ?? name.text) else {
                throw .otherName
            }
        } catch {
            throw .storeFailed(store: api.label, reason: "the Lease \(name.leaseName) \(error.rawValue)")
        }
        return state.withLock { state in
            let last = state.views[name]
            let view = view(name, object, after: last, reply.server)
            // A later request can have a lower version, after a deletion or a restore.
            if last.map({ $0.received < reply.server.sent || $0.object?.version ?? 0 <= object?.version ?? 0 }) ?? true
            {
                state.views[name] = view
            }
            if state.views.count > state.limit {
                state.views = state.views.filter { $0 == name || isInUse($1) }
                state.limit = max(256, state.views.count * 2)
            }
            return view
        }
    }

    /// Returns whether the cache is up to date. A new object has to be read: its tokens need a later `Date`.
    func take(event object: LeaseObject) -> Bool {
        let name = object.annotation.name
        return state.withLock { state in
            guard let last = state.views[name], let known = last.object, known.metadata["uid"] == object.metadata["uid"]
            else { return false }
            if object.version > known.version { state.views[name] = view(name, object, after: last, last.server) }
            return true
        }
    }

    private func isInUse(_ view: LeaseView) -> Bool {
        let live = view.live(at: api.clock.now)
        return live.observers[client] != nil || live.record.entries.contains { $0.client == client }
    }

    private func view(_ name: LockName, _ object: LeaseObject?, after last: LeaseView?, _ server: ServerClock)
        -> LeaseView
    {
        let margin = api.cluster.configuration.clockMargin
        var view = LeaseView(name, object, after: last, server: server, margin: margin, at: api.clock.now)
        // The other waiters could not write either.
        if let recovery = api.health.lastRecovery { view.spareWaiters(until: recovery.advanced(by: .seconds(3))) }
        return view
    }
}
