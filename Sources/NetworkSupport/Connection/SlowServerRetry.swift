import DistributedLocks

/// Chooses the server that a round retries after all have failed, among those that gave way to another one.
///
/// Such a server may only be slow. Without the retry it would give way to the same broken server in each round. It may
/// also be frozen, and then the retry delays a failover by one timeout. So a round has at most one such retry, and a
/// server whose retry has failed gets no further one for a while.
struct SlowServerRetry: Sendable {
    private enum Stage: Hashable, Sendable {
        case unused
        case planned(Endpoint)
        case started(Endpoint)
    }

    /// For how many attempt timeouts a server is not retried again.
    private static let cooldown = 20

    private var stage = Stage.unused
    private var cooldownEnds: [Endpoint: LeaseClock.Instant] = [:]

    var isPlanned: Bool {
        if case .planned = stage { true } else { false }
    }

    /// Whether the retry of this round has gone to this server.
    func hasStarted(_ endpoint: Endpoint) -> Bool { stage == .started(endpoint) }

    mutating func gaveWay(_ endpoint: Endpoint) {
        guard stage == .unused, cooldownEnds[endpoint] == nil else { return }
        stage = .planned(endpoint)
    }

    /// Returns the server to retry; `nil` if there is none.
    mutating func start() -> Endpoint? {
        guard case .planned(let endpoint) = stage else { return nil }
        stage = .started(endpoint)
        return endpoint
    }

    /// The state after a failed round.
    func forNextRound(timeout: Duration, at now: LeaseClock.Instant) -> SlowServerRetry {
        var next = SlowServerRetry()
        next.cooldownEnds = cooldownEnds.filter { now < $0.value }
        if case .started(let endpoint) = stage {
            next.cooldownEnds[endpoint] = now.advanced(by: timeout * Self.cooldown)
        }
        return next
    }
}
