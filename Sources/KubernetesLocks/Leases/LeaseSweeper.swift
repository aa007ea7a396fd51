import DistributedLocks
import NetworkSupport
import Synchronization

/// Deletes idle Leases that this package has created. Those who create Leases do that, so no controller is needed.
final class LeaseSweeper: Sendable {
    private let cache: LeaseCache
    private let isDenied = Atomic(false)
    /// The last sweep. Closing gives it a moment, or short commands would never complete one.
    let done = Mutex<Latch<Void>?>(nil)

    private var api: APIClient { cache.api }

    init(_ cache: LeaseCache) { self.cache = cache }

    func leaseCreated() {
        let (random, latch) = (api.platform.random, Latch<Void>())
        guard random.next() % 8 == 0, !isDenied.load(ordering: .relaxed) else { return }
        let isFree = done.withLock { done in
            if done == nil || done?.current != nil { done = latch }
            return done === latch
        }
        guard isFree else { return }
        api.platform.tasks.start { [self] in
            do { try await sweep(group: random.next() % LeaseObject.groups) } catch {
                if case LockError.denied = error { isDenied.store(true, ordering: .relaxed) }
            }
            latch.open(())
        }
    }

    /// Deletes at most 32 Leases, from at most four pages.
    func sweep(group: UInt64) async throws {
        var (query, budget) = (["labelSelector": "\(LeaseObject.createdLabel)=\(group)"], 32)
        for _ in 0..<4 where budget > 0 {
            let (views, next) = try await cache.page(query) { try await api.send($0) }
            for view in views
            where budget > 0
                && view.object?.isGarbage(at: view.server.date, margin: api.cluster.configuration.clockMargin) == true
            {
                try await delete(view)
                budget -= 1
            }
            guard let next else { return }
            query["continue"] = next
        }
    }

    /// Deletes a Lease, unless it has changed.
    func delete(_ view: LeaseView) async throws {
        guard let metadata = view.object?.metadata else { return }
        let body: JSON = ["preconditions": ["uid": metadata["uid"], "resourceVersion": metadata["resourceVersion"]]]
        _ = try await api.send(APIRequest(verb: .delete, path: cache.path(of: view.name), body: body))
    }
}
