import DistributedLocks
import NetworkSupport
import Synchronization

/// What a ``LeaseWatch`` reports to.
protocol WatchReceiver: Sendable {
    /// The names whose changes matter.
    var names: [LockName] { get }
    /// A watch request has begun, so events may have been missed. An event follows for each Lease that it selects.
    func watchBegan()
    func received(_ event: WatchEvent)
    /// The watch has been failing for a while. After a final failure it stops, and the receiver has to start it again.
    func watchFailed(_ error: LockError, isFinal: Bool)
}

/// Keeps one Kubernetes watch open for a store, and reopens it when it ends or fails.
///
/// The watch selects the Leases that have this client's wake label, which writers set for the clients that a change
/// concerns. Events are only hints: they can be late or missing, and exclusion never depends on them.
final class LeaseWatch: Sendable {
    private struct State {
        var isRunning = false
        /// The name that the current request watches if the Role allows no watch by label; else `nil`.
        var name: LockName?
        var request: Task<APIFailure?, Never>?
    }

    private let api: APIClient
    private let client: UInt64
    private let state = Mutex(State())

    init(_ cache: LeaseCache) { (api, client) = (cache.api, cache.client) }

    /// Starts the watch, which runs until the receiver has no names. The receiver's names must already include `name`.
    func start(for name: LockName, _ receiver: some WatchReceiver) {
        let (wasRunning, only) = state.withLock { (exchange(&$0.isRunning, with: true), $0.name) }
        if !wasRunning {
            api.platform.tasks.start { await self.run(receiver) }
        } else if only ?? name != name {
            restart()
        }
    }

    /// Cancels the current request, so that a new one is opened.
    func restart() { state.withLock { $0.request }?.cancel() }

    private func run(_ receiver: some WatchReceiver) async {
        var retries = RetryPolicy(isPatient: true, random: api.platform.random)
        while keepsRunning(for: receiver) {
            let start = api.clock.now
            let failure = await watch(receiver)
            let now = api.clock.now
            // After a stream that has worked for a while, the backoff starts afresh.
            if failure == nil || start.duration(to: now) > .seconds(10) { retries.reset() }
            var next = start.advanced(by: .seconds(1))
            if let failure {
                if case .closed = failure.error { return }
                let retryTime = retries.retryTime(after: failure, at: now)
                let failingTime = retries.failingTime(at: now)
                // Even a final error is retried for a moment: one bad reply of a gateway must not end all waits.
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

    /// Watches by label. If that is forbidden and there is only one name, watches by name, which a Role with
    /// `resourceNames` allows.
    private func watch(_ receiver: some WatchReceiver) async -> APIFailure? {
        let failure = await watch(nil, receiver)
        let names = receiver.names
        guard failure?.error.cause == .server(code: "403"), names.count == 1 else { return failure }
        return await watch(names.first, receiver)
    }

    /// Runs one watch request. Returns its failure; `nil` if the server or ``restart()`` has ended it.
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
