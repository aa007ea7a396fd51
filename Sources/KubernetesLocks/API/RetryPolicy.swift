import DistributedLocks

/// Decides whether a failed request to the Kubernetes API server is retried, and when. A value without I/O.
///
/// An outage is retried with backoff, and without a limit: the caller has to enforce its own deadline. A denial can be
/// temporary, too. A 403 is retried for some seconds. A 401 after an earlier success is retried for patient callers.
struct RetryPolicy: Sendable {
    /// How long a starting server may need to read its Roles, and a quota to count a deletion.
    private static let longRefusal = Duration.seconds(10)
    /// How long a 403 is retried for an impatient caller that the server has served before.
    private static let shortRefusal = Duration.seconds(1)

    /// Whether the caller would rather wait than fail, as waiters and releases do.
    private let isPatient: Bool
    private var backoff: Backoff
    /// The current run of consecutive failures of one kind.
    private var series: (kind: APIFailure.Kind, start: LeaseClock.Instant)?

    init(isPatient: Bool, random: RandomSource) {
        self.isPatient = isPatient
        backoff = Backoff(random: random)
    }

    /// When to retry; `nil` if the failure is final.
    mutating func retryTime(after failure: APIFailure, at now: LeaseClock.Instant) -> LeaseClock.Instant? {
        let isFirst = series?.kind != failure.kind
        if isFirst { series = (failure.kind, now) }
        // New credentials are tried at once, but only once: some plugins print another token each time.
        if isFirst, failure.hasNewCredentials { return now }
        let duration = failingTime(at: now)
        let soon = now.advanced(by: .milliseconds(500))
        switch failure.kind {
        case .outage:
            return max(now, failure.notBefore ?? now).advanced(by: backoff.next())
        case .backlog:
            // The request has waited in the client's queue already, and has cost the server nothing.
            return now
        case .unauthorized:
            // The pause grows, since each attempt may run a credential plugin.
            return isPatient ? soon.advanced(by: min(duration / 4, .seconds(4))) : nil
        case .forbidden(wasAccepted: true) where !isPatient:
            return duration < Self.shortRefusal ? soon : nil
        case .forbidden, .quotaExceeded:
            return duration < Self.longRefusal ? soon : nil
        case .neverConnected, .final:
            return nil
        }
    }

    /// For how long requests have failed in the same way.
    func failingTime(at now: LeaseClock.Instant) -> Duration { series?.start.duration(to: now) ?? .zero }

    /// Forgets the failures, after the server has served a request.
    mutating func reset() {
        series = nil
        backoff.reset()
    }
}
