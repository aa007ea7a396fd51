import DistributedLocks
import NetworkSupport
import Synchronization

/// What a ``LeaseWatch`` reports to.
protocol WatchReceiver: Sendable {
    /// The names whose changes matter.
    var names: [LockName] { get }
    /// Events may have been missed. Each Lease with this client's label follows.
    func watchBegan()
    func received(_ event: WatchEvent)
    func watchFailed(_ error: LockError)
}

/// The one watch of a store, for the Leases that have its label. Events are only hints.
final class LeaseWatch: Sendable {
    private struct State {
        var isRunning = false
        /// Set if the Role allows only a watch by name.
        var name: LockName?
        var request: Task<Void, any Error>?
    }

    private let api: APIClient
    private let client: UInt64
    private let state = Mutex(State())

    init(_ cache: LeaseCache) { (api, client) = (cache.api, cache.client) }

    /// Runs until the receiver has no names. To be called after it has got `name`.
    func start(for name: LockName, _ receiver: some WatchReceiver) {
        let (wasRunning, only) = state.withLock { (exchange(&$0.isRunning, with: true), $0.name) }
        if !wasRunning {
            api.platform.tasks.start { await self.run(receiver) }
        } else if only ?? name != name {
            restart()
        }
    }

    func restart() { state.withLock { $0.request }?.cancel() }

    private func run(_ receiver: some WatchReceiver) async {
        var (backoff, failingSince) = (Backoff(random: api.platform.random), LeaseClock.Instant?.none)
        var wasOutage = false
        while state.withLock({ state in
            state.isRunning = !receiver.names.isEmpty
            return state.isRunning
        }) {
            let start = api.clock.now
            var next = start.advanced(by: .seconds(1))
            do {
                do { try await watch(nil, receiver) } catch let error as LockError
                    where error.cause == .server(code: "403")
                {
                    let names = receiver.names
                    guard names.count == 1 else { throw error }
                    try await watch(names.first, receiver)
                }
                failingSince = nil
            } catch let error as LockError {
                if case .closed = error { return }
                let now = api.clock.now
                // A stream that has served for a while begins a new series.
                let isOtherKind = exchange(&wasOutage, with: error.isOutage) != error.isOutage
                let since = isOtherKind || start.duration(to: now) > .seconds(10) ? now : failingSince ?? now
                (next, failingSince) = (api.retryTime(after: error, since: since, .watch, &backoff) ?? next, since)
                if since.duration(to: now) > .seconds(error.isOutage ? 15 : 3) {
                    // After a refusal, the receiver starts it again.
                    state.withLock { $0.isRunning = error.isOutage }
                    receiver.watchFailed(error)
                    guard error.isOutage else { return }
                }
            } catch {}
            guard await api.platform.tasks.pause(for: api.clock.now.duration(to: next), on: api.clock) else { return }
        }
    }

    private func watch(_ name: LockName?, _ receiver: some WatchReceiver) async throws {
        let selector = name?.leaseSelector ?? ["labelSelector": LeaseObject.wakeLabel(of: client)]
        let task = Task(executorPreference: api.platform.executor) { [self] in
            try await api.watch(selector) { [self] event in
                switch event {
                case nil: receiver.watchBegan()
                case .failed?: restart()
                case let event?: receiver.received(event)
                }
            }
        }
        state.withLock { ($0.request, $0.name) = (task, name) }
        try await task.value
    }
}
