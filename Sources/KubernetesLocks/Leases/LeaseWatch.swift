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
    /// It has failed for a while. After a final failure, the receiver has to start it again.
    func watchFailed(_ error: LockError, isFinal: Bool)
}

/// The one watch of a store, for the Leases that have its label. Events are only hints.
final class LeaseWatch: Sendable {
    private struct State {
        var isRunning = false
        /// Set if the Role allows only a watch by name.
        var name: LockName?
        var request: Task<APIFailure?, Never>?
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
        var retries = RetryPolicy(isPatient: true, random: api.platform.random)
        while keepsRunning(for: receiver) {
            let start = api.clock.now
            let failure = await watch(receiver)
            let now = api.clock.now
            // A stream that has served for a while begins a new series.
            if failure == nil || start.duration(to: now) > .seconds(10) { retries.reset() }
            var next = start.advanced(by: .seconds(1))
            if let failure {
                if case .closed = failure.error { return }
                let retryTime = retries.retryTime(after: failure, at: now)
                let failingTime = retries.failingTime(at: now)
                // One bad answer of a gateway must not end all waits.
                if retryTime == nil, failingTime > .seconds(3) {
                    state.withLock { $0.isRunning = false }
                    return receiver.watchFailed(failure.error, isFinal: true)
                }
                if failingTime > .seconds(15) { receiver.watchFailed(failure.error, isFinal: false) }
                next = retryTime ?? next
            }
            guard await api.platform.tasks.pause(for: now.duration(to: next), on: api.clock) else { return }
        }
    }

    private func keepsRunning(for receiver: some WatchReceiver) -> Bool {
        state.withLock { state in
            state.isRunning = !receiver.names.isEmpty
            return state.isRunning
        }
    }

    /// Watches by label; by name if the Role allows only that.
    private func watch(_ receiver: some WatchReceiver) async -> APIFailure? {
        let failure = await watch(nil, receiver)
        let names = receiver.names
        guard failure?.error.cause == .server(code: "403"), names.count == 1 else { return failure }
        return await watch(names.first, receiver)
    }

    /// Returns `nil` if the server or ``restart()`` has ended the request.
    private func watch(_ name: LockName?, _ receiver: some WatchReceiver) async -> APIFailure? {
        let selector = name?.leaseSelector ?? ["labelSelector": LeaseObject.wakeLabel(of: client)]
        let task = Task(executorPreference: api.platform.executor) { [self] () -> APIFailure? in
            do throws(APIFailure) {
                try await api.watch(selector) { [self] event in
                    switch event {
                    case nil: receiver.watchBegan()
                    case .failed?: restart()
                    case let event?: receiver.received(event)
                    }
                }
                return nil
            } catch {
                return Task.isCancelled ? nil : error
            }
        }
        state.withLock { state in
            state.request = task
            state.name = name
        }
        return await task.value
    }
}
