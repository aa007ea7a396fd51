import Logging
import ServiceLifecycle

/// The election of one leader among all processes that campaign for a name.
///
/// ```swift
/// let scheduler = try locks.election("scheduler", value: "10.0.0.3:8080")
/// try await scheduler.lead { leadership in
///     try await runScheduler(term: leadership.term)      // cancelled in time when the leadership is lost
/// }
/// for await leader in scheduler.leaders { print(leader?.value ?? "no leader") }
/// ```
///
/// The leader holds an exclusive lock, whose fencing token is the term. Candidates lead in the order in which they
/// began to campaign. If a leader dies, the next one follows when its lease ends. A candidate also waits for programs
/// that lock the same name.
public struct Election: Sendable {
    /// Longer than the pauses in an outage: each denial comes at once, and is logged.
    private static let denialPauses = Duration.seconds(1)...Duration.seconds(8)

    let lock: DistributedLock

    /// The name of the election, which is also that of its lock.
    public var name: LockName { lock.name }

    /// Campaigns until this process leads, then runs `body`; when the leadership ends before the body does, campaigns
    /// again.
    ///
    /// The body's task is cancelled when the leadership is lost, before another candidate can lead. The result of the
    /// body after that is discarded (errors are logged), and a new campaign begins; the same happens after
    /// ``Leadership/resign()``. While the store fails or cannot be reached, the campaign continues, with pauses of up
    /// to a second.
    ///
    /// Graceful shutdown (swift-service-lifecycle) ends a campaign with `CancellationError`. It does not cancel a
    /// leader's body, which sees `Task.isShuttingDownGracefully`, and can finish its work. The next candidate
    /// leads when the body returns. For a service group there is ``LeaderService``.
    ///
    /// - Parameter body: Runs while this process leads, more than once if the leadership is lost.
    /// - Returns: The result of a body that has ended while this process was leading; the next candidate leads then.
    /// - Throws: The error of such a body; `CancellationError` when the caller is cancelled, after the leadership has
    ///   been released; ``LockError/closed(store:)`` when the service is closed; another ``LockError`` if waiting
    ///   cannot solve it (`denied`, `unsupported`, `invalid`).
    public func lead<Result: Sendable>(
        _ body: @escaping @isolated(any) @Sendable (Leadership) async throws -> Result
    ) async throws -> Result {
        while true {
            let lease = try await awaitTerm { try await campaign(denials: nil) }
            if let result = try await run(body, under: lease) { return result }
        }
    }

    /// Runs a campaign until this process leads, or graceful shutdown begins.
    func awaitTerm(_ campaign: @escaping @Sendable () async throws -> Lease) async throws -> Lease {
        try HeldLeases.current.checkWait(for: lock)
        let lease = try await lock.service.untilShutdown(campaign)
        try await lease.declineIfShuttingDown()
        return lease
    }

    /// Campaigns until this process leads. Once the store has accepted the ``LockService``, denials are retried for
    /// five minutes. `onRetry` gets each error that is retried.
    ///
    /// ``LeaderService`` and the `lead` of Python and JavaScript campaign this way. ``lead(_:)`` and `once` throw a
    /// denial at once.
    package func campaignThroughDenials(onRetry: (LockError) -> Void = { _ in }) async throws -> Lease {
        try await campaign(denials: DenialGrace(lock.service), onRetry: onRetry)
    }

    private func campaign(denials: DenialGrace?, onRetry: (LockError) -> Void = { _ in }) async throws -> Lease {
        var backoff = Backoff(random: lock.service.configuration.random)
        var denialPauses = PollInterval(Self.denialPauses, factor: 2)
        while true {
            do {
                guard let denials else { return try await lock.acquire() }
                return try await lock.acquire(onQueued: { _ in denials.storeAccepted() })
            } catch let error as LockError {
                guard error.isTemporary || denials?.tolerates(error) == true else { throw error }
                log(error, "The request for the leadership failed; retrying")
                onRetry(error)
                try await lock.service.clock.sleep(for: error.isTemporary ? backoff.next() : denialPauses.next())
            }
        }
    }

    /// The current leader; `nil` if there is none.
    ///
    /// - Throws: ``LockError``.
    public var leader: Leader? {
        get async throws { try await lock.service.claims(on: name).holders.first.map(Leader.init) }
    }

    /// The current leader, then each change.
    ///
    /// If the store reports changes (``StoreCapabilities/signalsChanges``), they arrive at once; otherwise the store is
    /// read once a second (``Leaders/interval``). The sequence may skip a leader that led for a short time, but never
    /// the latest one. While the store cannot be reached, the last known leader remains current. The sequence ends when
    /// the task is cancelled, graceful shutdown begins, the service is closed, or the store denies access, which is
    /// logged.
    public var leaders: Leaders { Leaders(service: lock.service, name: name) }

    /// Runs `body` as long as the lease is held.
    ///
    /// - Returns: Its result; `nil` if the leadership has ended before the body did.
    func run<Result: Sendable>(
        _ body: @escaping @isolated(any) @Sendable (Leadership) async throws -> Result,
        under lease: Lease
    ) async throws -> Result? {
        do {
            return try await ScopedHold(lease).run { lease in
                let leadership = Leadership(lease: lease, bodyTask: BodyTask())
                defer { leadership.bodyTask.end() }
                do {
                    let result = try await body(leadership)
                    return leadership.hasResigned ? nil : result
                } catch is CancellationError where leadership.hasResigned {
                    return nil
                } catch  where leadership.hasResigned {
                    log(error, "The body of a leader that has resigned failed")
                    return nil
                }
            }
        } catch  where !Task.isCancelled && isLoss(error, of: lease) {
            if lease.state.lossReason == .closed { throw LockError.closed(store: lock.service.store.label) }
            log(error, "The leadership was lost; campaigning again")
            return nil
        }
    }

    /// Whether a body failed because of the loss of its leadership, or after it.
    private func isLoss(_ error: any Error, of lease: Lease) -> Bool {
        if case LockError.lost(name, _) = error { return true }
        return lease.state.lossReason != nil
    }

    private func log(_ error: any Error, _ event: Logger.Message) {
        let metadata: Logger.Metadata = [LockMetadata.name: "\(name)", "error": "\(error)"]
        lock.service.configuration.logger.warning(event, metadata: metadata)
    }
}

extension LockError {
    /// Whether the same request may succeed later without a change on this side.
    package var isTemporary: Bool {
        switch self {
        case .unreachable, .storeFailed, .lost, .busy, .timedOut: true
        case .released, .unsupported, .denied, .invalid, .closed: false
        }
    }
}
