import DistributedLocks
import NetworkSupport
import Synchronization

/// Reads the Kubernetes Lease objects of locks, and keeps the latest view of each.
///
/// A view records since when each entry has been unchanged, which decides when that entry expires. So each new view is
/// made from the one before it, and a reply that arrives out of order never replaces a newer view.
final class LeaseCache: Sendable {
    private struct State {
        var views: [LockName: LeaseView] = [:]
        /// Above this many views, those that this client does not use are dropped.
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

    /// Makes a view from the reply to a read or write, and stores it unless the cache has a newer one.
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
            // A reply is newer if its request was sent after the last reply came, or if its version is not lower. The
            // version alone does not decide, since it can fall after a deletion or a restore.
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

    /// Applies an event of a watch, and returns whether the cache is up to date.
    ///
    /// A Lease that is new to the cache has to be read instead: its tokens need a current `Date` header, which an event
    /// lacks.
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
        // During an outage the other waiters could not write their heartbeats either, so they get time to return.
        if let recovery = api.health.lastRecovery {
            view.spareWaiters(until: recovery.advanced(by: OutagePause.length))
        }
        return view
    }
}
