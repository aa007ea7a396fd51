import DistributedLocks
import Synchronization

/// Records whether this client has just returned from an outage.
///
/// The waiters of other clients may then still be reconnecting, and look dead. So for ``OutagePause/length`` this
/// client flags its requests, and the scripts pause the queue instead of skipping those waiters.
final class RecentOutage: Sendable {
    /// Lets most requests skip the mutex and the clock.
    private let mayBeRecent = Atomic(false)
    private let end = Mutex<LeaseClock.Instant?>(nil)

    /// Records that an outage has ended.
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

    /// Whether an outage has ended within the last ``OutagePause/length``.
    func isRecent(on clock: LeaseClock) -> Bool {
        guard mayBeRecent.load(ordering: .relaxed) else { return false }
        let now = clock.now
        return end.withLock { end in
            let isRecent = end.map { $0.duration(to: now) < OutagePause.length } ?? false
            mayBeRecent.store(isRecent, ordering: .relaxed)
            return isRecent
        }
    }
}
