import DistributedLocks
import Synchronization

/// Remembers when all keys of a Redis server were last scanned for locks, and which locks that scan found.
///
/// A listing finds locks by their companion keys: those beside the lock's own, such as the one with its last fencing
/// token. A lock that a client of an older version has held for more than an hour has none, so only a scan of all keys
/// finds it. That scan takes the server much longer, so it runs at most once a minute, however often locks are listed.
final class ThoroughScan: Sendable {
    private struct State {
        var next: LeaseClock.Instant?
        var found: Set<KeyBytes> = []
    }

    private static let interval = Duration.seconds(60)
    private let state = Mutex(State())

    /// Starts without a scan, so that the first one is due at once.
    init() {}

    /// The locks that the last scan found.
    var found: Set<KeyBytes> { state.withLock { $0.found } }

    /// Whether the next scan is due.
    func isDue(at now: LeaseClock.Instant) -> Bool {
        state.withLock { state in state.next.map { $0 <= now } ?? true }
    }

    /// Records the result of a scan.
    ///
    /// - Returns: `found`.
    func finished(with found: Set<KeyBytes>, at now: LeaseClock.Instant) -> Set<KeyBytes> {
        state.withLock { $0 = State(next: now.advanced(by: Self.interval), found: found) }
        return found
    }
}
