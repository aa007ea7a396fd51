import DistributedLocks
import NetworkSupport
import Synchronization

/// Deletes idle Leases that this package has created. Those who create Leases do that, so no controller is needed.
final class LeaseSweeper: Sendable {
    private struct State {
        /// Opens when the present sweep has ended.
        var running: Latch<Void>?
        var notBefore: LeaseClock.Instant?
    }

    private static let mostDeletions = 32
    private static let pagesOfGroup = 4
    private static let pauseAfterFullSweep = Duration.seconds(10)
    private static let pauseAfterDenial = Duration.seconds(600)

    private let cache: LeaseCache
    private let state = Mutex(State())

    private var api: APIClient { cache.api }

    init(_ cache: LeaseCache) { self.cache = cache }

    /// One creation in eight sweeps one group.
    func leaseCreated() {
        let random = api.platform.random
        if random.next() % 8 == 0 { start(group: random.next() % LeaseObject.groups) }
    }

    /// A quota has refused a creation, so all groups are swept.
    func quotaExceeded() { start(group: nil) }

    /// Closing gives a sweep a moment, or short commands would never complete one.
    func finish(until deadline: LeaseClock.Instant) async {
        await state.withLock { $0.running }?.wait(until: deadline, on: api.clock)
    }

    private func start(group: UInt64?) {
        let done = Latch<Void>()
        let now = api.clock.now
        let mayStart = state.withLock { state in
            guard state.running == nil, state.notBefore ?? now <= now else { return false }
            state.running = done
            return true
        }
        guard mayStart else { return }
        api.platform.tasks.start { [self] in
            var pause = group == nil ? Self.pauseAfterFullSweep : .zero
            do throws(APIFailure) {
                try await sweep(group: group)
            } catch {
                if case .forbidden = error.kind { pause = Self.pauseAfterDenial }
            }
            state.withLock { $0 = State(running: nil, notBefore: api.clock.now.advanced(by: pause)) }
            done.open(())
        }
    }

    /// Sweeps one group, or all.
    func sweep(group: UInt64?) async throws(APIFailure) {
        var query = ["labelSelector": LeaseObject.createdLabel + (group.map { "=\($0)" } ?? "")]
        var budget = Self.mostDeletions
        for _ in 0..<Self.pagesOfGroup * (group == nil ? Int(LeaseObject.groups) : 1) {
            let page = cache.page(in: try await api.send(cache.listRequest(query)))
            for view in page.views.filter(isGarbage).prefix(budget) {
                try await delete(view)
                budget -= 1
            }
            guard budget > 0, let next = page.next else { return }
            query["continue"] = next
        }
    }

    private func isGarbage(_ view: LeaseView) -> Bool {
        view.object?.isGarbage(at: view.server.date, margin: api.cluster.configuration.clockMargin) ?? false
    }

    /// Deletes a Lease, unless it has changed.
    func delete(_ view: LeaseView) async throws(APIFailure) {
        guard let metadata = view.object?.metadata else { return }
        let body: JSON = ["preconditions": ["uid": metadata["uid"], "resourceVersion": metadata["resourceVersion"]]]
        _ = try await api.send(APIRequest(verb: .delete, path: cache.path(of: view.name), body: body))
    }
}
