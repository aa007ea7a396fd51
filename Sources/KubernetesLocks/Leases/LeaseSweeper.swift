import DistributedLocks
import NetworkSupport
import Synchronization

/// Deletes the Kubernetes Lease objects that this package has created and that have been idle for ten minutes. The
/// clients that create Leases also sweep, so no controller is needed.
///
/// A label divides the Leases into groups, and a sweep usually lists only one. A deletion names the `uid` and the
/// version that were found idle, so the server refuses it if the Lease has been used since.
final class LeaseSweeper: Sendable {
    private struct State {
        /// Opens when the current sweep has ended; `nil` if none runs.
        var running: Latch<Void>?
        /// The earliest start of the next sweep.
        var notBefore: LeaseClock.Instant?
    }

    private static let maximumDeletions = 32
    private static let pagesPerGroup = 4
    private static let pauseAfterFullSweep = Duration.seconds(10)
    private static let pauseAfterDenial = Duration.seconds(600)

    private let cache: LeaseCache
    private let state = Mutex(State())

    private var api: APIClient { cache.api }

    init(_ cache: LeaseCache) { self.cache = cache }

    /// Sweeps a random group, with a probability of one in eight.
    func leaseCreated() {
        let random = api.platform.random
        if random.next() % 8 == 0 { start(group: random.next() % LeaseObject.groups) }
    }

    /// Sweeps all groups, since a ResourceQuota has refused a new Lease.
    func quotaExceeded() { start(group: nil) }

    /// Waits for a running sweep while the store closes. Otherwise short-lived processes would never finish a sweep.
    func finish(until deadline: LeaseClock.Instant) async {
        await state.withLock { $0.running }?.wait(until: deadline, on: api.clock)
    }

    /// Starts a sweep in the background, unless one is running or the pause after the last one has not ended.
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

    /// Sweeps one group, or all for `nil`. The numbers of pages and of deletions are limited, so sweeps examine at most
    /// about 4,000 Leases, including those that they cannot delete.
    func sweep(group: UInt64?) async throws(APIFailure) {
        var query = ["labelSelector": LeaseObject.createdLabel + (group.map { "=\($0)" } ?? "")]
        var budget = Self.maximumDeletions
        for _ in 0..<Self.pagesPerGroup * (group == nil ? Int(LeaseObject.groups) : 1) {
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

    /// Deletes a Lease, unless it has changed since `view`. The server then replies 409, which does not throw.
    func delete(_ view: LeaseView) async throws(APIFailure) {
        guard let metadata = view.object?.metadata else { return }
        let body: JSON = ["preconditions": ["uid": metadata["uid"], "resourceVersion": metadata["resourceVersion"]]]
        _ = try await api.send(APIRequest(verb: .delete, path: cache.path(of: view.name), body: body))
    }
}
