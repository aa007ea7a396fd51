import Logging
public import ServiceLifecycle

/// A service that runs its body in one process at a time: that of the leader of an ``Election``.
///
/// ```swift
/// let scheduler = try LeaderService(locks.election("scheduler")) { leadership in
///     try await runScheduler(term: leadership.term)
/// }
/// try await ServiceGroup(services: [locks, scheduler], logger: logger).run()
/// ```
///
/// The body is cancelled when the leadership is lost. Whenever it returns or throws, the next candidate leads, and this
/// process campaigns again after a pause. The pause doubles from a second to a minute while terms last less than a
/// minute. Errors of the body are logged. The campaign continues while the store is unreachable.
public struct LeaderService: Service {
    private let election: Election
    private let cancelsBodyOnShutdown: Bool
    private let body: @isolated(any) @Sendable (Leadership) async throws -> Void

    private var locks: LockService { election.lock.service }
    private var loop: ServiceLoop { ServiceLoop(lock: election.lock) }

    /// Makes a candidate. List it after its ``LockService`` in the service group.
    ///
    /// - Parameters:
    ///   - election: The election to campaign in.
    ///   - cancelsBodyOnShutdown: Whether graceful shutdown cancels the body. Pass `false` for a body that then ends by
    ///     itself. Either way this process leads until the body has returned.
    ///   - body: Runs once in each term of this process. To run another service, use ``init(eachTermOf:makeService:)``.
    public init(
        _ election: Election,
        cancelsBodyOnShutdown: Bool = true,
        _ body: @escaping @isolated(any) @Sendable (Leadership) async throws -> Void
    ) {
        self.election = election
        self.cancelsBodyOnShutdown = cancelsBodyOnShutdown
        self.body = body
    }

    /// Makes a candidate that runs a new service in each of its terms.
    ///
    /// ```swift
    /// let worker = try LeaderService(eachTermOf: locks.election("worker")) { _ in
    ///     ServiceGroup(services: [QueueConsumer()], logger: logger)
    /// }
    /// ```
    ///
    /// A loss of the leadership cancels that service. Graceful shutdown is passed on to it, and this process leads until
    /// its `run()` has returned.
    ///
    /// - Parameters:
    ///   - election: The election to campaign in.
    ///   - makeService: Makes the service of a term. It must be a new one, since most services can run only once.
    public init(
        eachTermOf election: Election,
        makeService: @escaping @isolated(any) @Sendable (Leadership) async throws -> any Service
    ) {
        self.init(election, cancelsBodyOnShutdown: false) { leadership in
            try await makeService(leadership).run()
        }
    }

    /// Campaigns and leads. Returns after graceful shutdown or cancellation, and not before, even if the
    /// ``LockService`` is closed.
    ///
    /// - Throws: A ``LockError`` of the campaign that waiting cannot solve: `denied`, `unsupported` or `invalid`. Once the
    ///   store has accepted the ``LockService``, `denied` is first retried for five minutes.
    public func run() async throws {
        try await loop.run {
            if cancelsBodyOnShutdown {
                try await locks.untilShutdown { try await serveTerms() }
            } else {
                try await serveTerms()
            }
        }
    }

    private func serveTerms() async throws {
        var pauses = PollInterval(ServiceLoop.pauses, factor: 2)
        while true {
            let lease = try await election.awaitTerm { try await election.campaignThroughDenials() }
            let start = locks.clock.now
            do {
                _ = try await election.run(body, under: lease)
            } catch {
                loop.report(error, "The body of a leader failed")
            }
            if start.duration(to: locks.clock.now) >= pauses.range.upperBound { pauses.reset() }
            try await loop.pause(for: pauses.next())
        }
    }
}
