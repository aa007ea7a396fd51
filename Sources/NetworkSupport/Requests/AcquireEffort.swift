package import DistributedLocks

/// What the wait limit of a request for a lock means for connecting, for a reply, and for a repetition.
package struct AcquireEffort: Sendable {
    /// How much longer than the caller's wait limit a reply may take that is under way.
    package static let grace = Duration.milliseconds(500)
    /// So many requests at a time can use up the ``grace`` in the client's own queue.
    private static let burst = 256

    /// The time of the call.
    package let start: LeaseClock.Instant
    package let waitLimit: WaitLimit
    private let requestTimeout: Duration
    private var isInGrace = false
    /// Whether the request has no wait, and goes on because of a slow DNS lookup.
    private var outlastsLookup = false
    /// The instant until which the client sends for the request, its withdrawal included; `nil` for no limit.
    package private(set) var end: LeaseClock.Instant?

    /// Begins now.
    ///
    /// - Parameters:
    ///   - waitLimit: How long the caller waits.
    ///   - now: The present.
    ///   - requestTimeout: After how long a reply counts as lost.
    package init(_ waitLimit: WaitLimit, now: LeaseClock.Instant, requestTimeout: Duration) {
        (start, self.waitLimit) = (now, waitLimit)
        self.requestTimeout = requestTimeout
        end =
            switch waitLimit {
            case .none: now.advanced(by: requestTimeout)
            case .until(let instant): max(instant, now).advanced(by: Self.grace)
            case .unlimited: nil
            }
    }

    /// A waiter is woken. The ``grace`` counts from its first moment after the limit, since it may have stood still.
    package mutating func wake(at now: LeaseClock.Instant) {
        guard case .until(let instant) = waitLimit, instant <= now, !isInGrace else { return }
        (end, isInGrace) = (now.advanced(by: Self.grace), true)
    }

    /// The effort of a request without a wait that has met a slow DNS lookup: it may connect and send until `limit`.
    package func outlastingLookup(until limit: LeaseClock.Instant) -> AcquireEffort {
        var effort = self
        effort.end = limit
        effort.outlastsLookup = true
        return effort
    }

    /// How long to wait for a connection, beginning now.
    package func connectionWait(at now: LeaseClock.Instant) -> ConnectionWait {
        if outlastsLookup, let end { return .patient(until: end) }
        return switch waitLimit {
        case .none: .oneRound(until: replyDeadline(at: now))
        // After the wait limit, the request still has to be withdrawn from the store.
        case .until(let instant): now < instant ? .patient(until: instant) : .usual(until: replyDeadline(at: now))
        case .unlimited: .unlimited
        }
    }

    /// The instant until which a reply counts for a request that is sent now.
    package func replyDeadline(at now: LeaseClock.Instant) -> LeaseClock.Instant {
        let usual = now.advanced(by: requestTimeout)
        return end.map { min(usual, $0) } ?? usual
    }

    /// Whether a request whose reply got lost can be repeated: the first one may have been carried out.
    package func mayRepeat(at now: LeaseClock.Instant) -> Bool {
        end.map { now < $0 } ?? true
    }

    /// The error of an expired wait whose last request is overdue, although the server answers.
    ///
    /// - Parameters:
    ///   - name: The lock.
    ///   - contention: What was last known to be in the way.
    ///   - wasBlocked: Whether the store has shown another claim in the way.
    ///   - now: The present.
    ///   - lastAnswer: When the present connection has last delivered an answer.
    ///   - requests: How many claims the client is acquiring or releasing.
    /// - Returns: `timedOut`; `nil` if the wait has not expired, the server is silent, or the request has waited for
    ///   nothing but the network.
    package func timeout(
        of name: LockName,
        _ contention: Contention,
        wasBlocked: Bool,
        at now: LeaseClock.Instant,
        lastAnswer: LeaseClock.Instant?,
        requests: Int
    ) -> LockError? {
        guard wasBlocked || requests > 1 else { return nil }
        guard let limit = waitLimit.deadline, limit <= now, let lastAnswer,
            lastAnswer >= (requests < Self.burst ? limit : start)
        else { return nil }
        return .timedOut(name, after: start.duration(to: now), contention)
    }

    /// Whether the caller still waits, so that a refused request is sent again later.
    package func isPatient(at now: LeaseClock.Instant) -> Bool {
        switch waitLimit {
        case .none: false
        case .until(let instant): now < instant
        case .unlimited: true
        }
    }
}
