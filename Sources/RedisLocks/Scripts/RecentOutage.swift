import DistributedLocks
import Synchronization

/// Whether this client has just returned from an outage. Other clients' waiters may then still be on their way back, so
/// its requests have a queue pause instead of skipping them.
final class RecentOutage: Sendable {
    /// As long as a pause; see queue.lua.
    private static let length = Duration.seconds(3)

    /// Spares most requests the mutex and the clock.
    private let mayBeRecent = Atomic(false)
    private let end = Mutex<LeaseClock.Instant?>(nil)

    func ended(at now: LeaseClock.Instant) {
        end.withLock { end in
            end = now
            mayBeRecent.store(true, ordering: .relaxed)
        }
    }

    func hasEnded(within time: Duration, before now: LeaseClock.Instant) -> Bool {
        guard let end = end.withLock({ $0 }) else { return false }
        return end.duration(to: now) < time
    }

    func isRecent(on clock: LeaseClock) -> Bool {
        guard mayBeRecent.load(ordering: .relaxed) else { return false }
        let now = clock.now
        return end.withLock { end in
            let isRecent = end.map { $0.duration(to: now) < Self.length } ?? false
            mayBeRecent.store(isRecent, ordering: .relaxed)
            return isRecent
        }
    }
}
