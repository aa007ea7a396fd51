import DistributedLocks

/// Decides how long a writer leaves a Lease to other clients: after a compare-and-swap conflict, and in a
/// ``QuietPeriod``. A value without I/O.
///
/// Urgent writes, such as renewals and releases, back off far less than those of waiters, so that they win.
struct WriterPace: Sendable {
    private static let longestBackoff = Duration.seconds(2)

    /// How many claims held the lock at the last attempt.
    var holderCount = 0
    private let random: RandomSource
    private var conflicts = 0
    private var attemptStart: LeaseClock.Instant?
    private var yieldingSince: LeaseClock.Instant?

    init(random: RandomSource) { self.random = random }

    mutating func attemptBegan(at now: LeaseClock.Instant) { attemptStart = now }

    /// When to retry after a conflict: exponential backoff with full jitter, in units of the last attempt's duration.
    mutating func retryTime(afterConflictAt now: LeaseClock.Instant, isUrgent: Bool, takesTurns: Bool)
        -> LeaseClock.Instant
    {
        conflicts += 1
        var attempts = (1 << min(conflicts, 10)) - 1
        // An urgent write backs off only for other holders.
        if isUrgent { attempts = min(attempts, max(0, holderCount - 1)) }
        // ``HolderTurns`` replaces the backoff, and the next turn may be this client's.
        if takesTurns { attempts = 0 }
        var limit = (attemptStart ?? now).duration(to: now) * attempts
        // A server that always answers with a conflict must not be asked without a pause.
        if conflicts > 5 { limit = max(limit, .milliseconds(300)) }
        return now.advanced(by: random.jitter(upTo: min(limit, Self.longestBackoff)))
    }

    /// Whether to hold a write back. The quiet periods of many holders must not add up to more than `limit`.
    mutating func yields(if isQuiet: Bool, atMost limit: Duration, at now: LeaseClock.Instant) -> Bool {
        yieldingSince = isQuiet ? yieldingSince ?? now : nil
        return yieldingSince.map { $0.duration(to: now) < limit } ?? false
    }

    /// Starts afresh after a successful attempt.
    mutating func reset() {
        conflicts = 0
        yieldingSince = nil
    }
}
