import SystemCLibrary

/// How long to try for the guard of a lock file. Other processes hold the guard for a few microseconds, unless they are
/// stopped meanwhile.
enum GuardTimeout: Sendable {
    /// For this long; then throw the error.
    case limited(Duration, LockError)
    /// Until this instant; then give up without an error.
    case until(LeaseClock.Instant)
    /// Until the task is cancelled.
    case unlimited
}

/// The pauses between attempts at the guard of a lock file: first a yield to other threads, then growing sleeps.
struct GuardBackoff {
    private let clock: LeaseClock
    private let random: RandomSource
    private let start: LeaseClock.Instant
    private var attempts = 0

    private static let yields = 20
    private static let sleeps = Duration.microseconds(50)...Duration.milliseconds(2)
    private static let longSleep = Duration.milliseconds(20)

    init(clock: LeaseClock, random: RandomSource) {
        self.clock = clock
        self.random = random
        start = clock.now
    }

    /// Waits a little before the next attempt.
    ///
    /// - Returns: `false` if the timeout has passed.
    /// - Throws: The error of the timeout, or `CancellationError`.
    mutating func pause(_ timeout: GuardTimeout) async throws -> Bool {
        attempts += 1
        let now = clock.now
        switch timeout {
        case .limited(let duration, let error): if start.duration(to: now) >= duration { throw error }
        case .until(let deadline): if now >= deadline { return false }
        case .unlimited: break
        }
        try Task.checkCancellation()
        if attempts <= Self.yields {
            sched_yield()
        } else {
            try await clock.sleep(until: now.advanced(by: delay(after: start.duration(to: now))))
        }
        return true
    }

    private func delay(after elapsed: Duration) -> Duration {
        // The process that holds the guard for so long is stopped, and may stay so for hours.
        if elapsed > .seconds(1) { return Self.longSleep }
        let grown = Self.sleeps.lowerBound * (1 << min(attempts - Self.yields, 6))
        return Self.sleeps.lowerBound + random.jitter(upTo: min(grown, Self.sleeps.upperBound))
    }
}
