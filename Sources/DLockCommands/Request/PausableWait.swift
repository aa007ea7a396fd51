import DistributedLocks
import Synchronization

/// Takes a waiter out of its queue while its process is paused with Ctrl-Z.
///
/// A folder has no leases. So a paused waiter would get the lock in its turn, and block all others until it resumes.
final class PausableWait: Sendable {
    private struct State {
        var attempt: Task<LeaseGroup, any Error>?
        /// Opened when the process resumes; `nil` while it runs.
        var resumption: Latch<Void>?
    }

    private let state = Mutex(State())

    /// Runs `acquire`, and starts it again after each pause. It gets the time since its first start.
    func run(on clock: LeaseClock, _ acquire: @escaping @Sendable (Duration) async throws -> LeaseGroup) async throws
        -> LeaseGroup
    {
        var start: LeaseClock.Instant?
        while true {
            try await state.withLock { $0.resumption }?.value()
            let waited = start?.duration(to: clock.now) ?? .zero
            start = start ?? clock.now
            guard let attempt = begin({ try await acquire(waited) }) else { continue }
            let result = await attempt.resultPassingCancellation
            state.withLock { $0.attempt = nil }
            guard case .failure = result, attempt.isCancelled, !Task.isCancelled else { return try result.get() }
        }
    }

    /// Returns `nil` if a pause has begun.
    private func begin(_ acquire: @escaping @Sendable () async throws -> LeaseGroup) -> Task<LeaseGroup, any Error>? {
        state.withLock { state in
            guard state.resumption == nil else { return nil }
            state.attempt = Task { try await acquire() }
            return state.attempt
        }
    }

    /// Returns when the waiter has left its queue.
    func pause() async {
        let attempt = state.withLock { state in
            state.resumption = Latch()
            return state.attempt
        }
        attempt?.cancel()
        _ = await attempt?.result
    }

    func resume() {
        state.withLock { $0.resumption.take() }?.open(())
    }
}
