import DistributedLocks
import NetworkSupport
import Synchronization

/// Sends the requests of one ``PostgresStore`` on its single connection, and reports the server's messages as events.
///
/// The client outlives its connections; each of those is a ``Session``. A request is retried on the next connection
/// only if it was certainly not carried out, or if a repeat gets the same answer. The client also keeps what must
/// survive a reconnect: the positions of its waiters, and the holders that they have seen.
final class PostgresClient: Sendable {
    /// What the store has to react to.
    enum Event: Sendable {
        case message(Message)
        /// A new connection is ready. Messages may have been lost, and the server may be another one.
        case reconnected
        /// The server has denied the login.
        case denied(LockError)
        /// A heartbeat was answered. The position is that of its first waiter that is still queued.
        case confirmed(QueuePosition)
    }

    /// Counts the tasks that wait for a connection, so that its first batch can wait for their requests.
    private final class Connecting: Sendable {
        let count = Mutex(0)
    }

    let configuration: PostgresConfiguration
    let clock: LeaseClock
    let timers: Timers
    let connector: Connector<Session>
    /// The queue position of each waiter, from the answer that queues it until its acquire ends.
    let positions = Mutex<[OwnerID: QueuePosition]>([:])
    let watched = Mutex(WatchedHolders())
    let recentUse = Mutex(RecentUse())
    let restarts: RestartWatch
    private let connecting = Connecting()
    private let onEvent: @Sendable (Event) -> Void

    init(
        _ configuration: PostgresConfiguration,
        on platform: ClientPlatform,
        hasHolders: @escaping @Sendable () -> Bool,
        onEvent: @escaping @Sendable (Event) -> Void
    ) throws(LockError) {
        let (clock, timers) = (platform.clock, Timers(clock: platform.clock, executor: platform.executor))
        (self.configuration, self.clock, self.timers) = (configuration, clock, timers)
        self.onEvent = onEvent
        let (handshake, hasOtherHosts) = (
            try Handshake(configuration, on: platform), configuration.serverNames.count > 1
        )
        restarts = handshake.restarts
        let onMessage: @Sendable (Substring) -> Void = {
            if let message = try? Message($0) { onEvent(.message(message)) }
        }
        let handlers = Connector<Session>.Handlers(
            prepare: { [connecting] (connection, epoch) throws(ConnectionFailure) in
                let start = clock.now
                let procedure = try await handshake.run(on: connection, epoch: epoch)
                let session = Session(
                    procedure,
                    hasOtherHosts: hasOtherHosts,
                    idleRule: IdleRule(requestTimeout: configuration.requestTimeout),
                    clock: clock,
                    timers: timers,
                    onMessage: onMessage
                )
                let trip = start.duration(to: clock.now) / Handshake.roundTrips
                session.expect(connecting.count.withLock { $0 }, afterTrip: trip)
                return session
            },
            onReconnect: { onEvent(.reconnected) },
            onNotification: { onMessage($0[...]) },
            onDenied: { onEvent(.denied($0)) },
            isUrgent: hasHolders
        )
        connector = Connector(configuration, on: platform, timers: timers, handlers)
    }

    /// The current connection; `nil` while there is none.
    var session: Session? { connector.gate.current }
    /// The tables' mark as the current connection has last seen it; `nil` without a connection or a schema.
    var tables: Int64? { session?.procedure.tables }

    /// Waits for a connection. The caller is expected to send a request next.
    func connect(_ wait: ConnectionWait) async throws -> Session {
        connecting.count.withLock { $0 += 1 }
        defer { connecting.count.withLock { $0 -= 1 } }
        return try await connector.connection(wait)
    }

    /// Records what the server has reported of a waiter. Returns its position; `nil` if its wait has ended.
    @discardableResult
    func updatePosition(_ owner: OwnerID, ahead: Int, behind holders: SeenHolders?) -> QueuePosition? {
        let (now, tables) = (clock.now, self.tables)
        return positions.withLock { positions in
            positions[owner]?.update(ahead: ahead, at: now)
            positions[owner]?.tables = tables
            positions[owner]?.holders = holders
            return positions[owner]
        }
    }

    /// The request timeout from now.
    var fixedDeadline: CallDeadline { .fixed(clock.now.advanced(by: configuration.requestTimeout)) }

    /// The request timeout from now, or from the last progress of the server.
    private var movingDeadline: CallDeadline {
        let timeout = configuration.requestTimeout
        return .moving(clock.now.advanced(by: timeout), timeout: timeout, latest: nil)
    }

    /// Sends a request, and retries on the next connection where that is harmless.
    ///
    /// - Parameters:
    ///   - request: The request.
    ///   - lease: The lease that depends on a timely answer. A short one makes the client replace a silent connection
    ///     sooner.
    ///   - limit: The deadline. By default the request timeout, which restarts whenever the server makes progress.
    ///   - turn: The request's place in a run of requests for one name.
    ///   - inspect: See ``Call/Inspector``.
    /// - Returns: The answer.
    /// - Throws: `RequestFailure`, `LockError`, `OutOfTurn`, ``PostgresError`` or ``MalformedAnswer``.
    @discardableResult
    func send(
        _ request: Request,
        lease: Duration? = nil,
        until limit: CallDeadline? = nil,
        turn: (any RequestTurn)? = nil,
        inspect: Call.Inspector? = nil
    ) async throws -> Answer {
        let deadline = limit ?? movingDeadline
        let silenceLimit = lease.map { configuration.silenceLimit(for: [$0]) } ?? configuration.requestTimeout * 2
        recentUse.withLock { $0.record(request.operation, at: clock.now) }
        while true {
            let session =
                if let session { session } else { try await connect(.usual(until: deadline.earliest)) }
            guard !Task.isCancelled else { throw RequestFailure.cancelled }
            try turn?.beginAttempt(on: Int(bitPattern: ObjectIdentifier(session)))
            let call = Call(
                request,
                until: deadline,
                silenceLimit: silenceLimit,
                turn: turn,
                inspect: inspect
            )
            session.send(call)
            do {
                return try await call.reply()
            } catch let failure as RequestFailure where clock.now < deadline.earliest {
                guard failure.wasNotCarriedOut || failure.wasCutOff && request.isRepeatable else { throw failure }
            }
        }
    }

    /// Sends an optional request, such as a poll, on the given connection only. A failure is not retried.
    func call(_ request: Request, on session: Session) -> Call {
        let call = Call(request, until: fixedDeadline, silenceLimit: configuration.requestTimeout * 2)
        session.send(call)
        return call
    }

    /// Like `send`, but throws errors for users. `read` returns `nil` for an answer that does not fit the request.
    func ask<Value>(_ request: Request, awaitsStandbys: Bool = false, read: (Answer) -> Value?) async throws -> Value {
        do {
            let answer = try await awaitsStandbys ? keep(request) : send(request)
            guard let value = read(answer) else { throw MalformedAnswer() }
            return value
        } catch {
            throw translate(error)
        }
    }

    /// The error for users: a `CancellationError` or a `LockError`.
    func translate(_ error: any Error) -> any Error {
        let isCancelled = error is CancellationError || error as? RequestFailure == .cancelled
        return isCancelled ? CancellationError() : LockError(error, store: configuration.label)
    }
}

extension PostgresClient: HeartbeatSending {
    /// Keeps some waiters of one lock in the server's queue, and records their new positions.
    ///
    /// Each waiter repeats what it last saw of the holders, so that the server can tell whether a restore or a failover
    /// has lost one.
    func send(_ heartbeat: Heartbeat) async throws {
        guard let session else { throw RequestFailure.notSent("there is no connection") }
        let call = heartbeat.compose { claimants, _ in
            let (sent, limit) = (clock.now, configuration.silenceLimit(for: claimants.map(\.ttl)))
            let waiters = claimants.map { claimant in
                let position = positions.withLock { $0[claimant.claim.owner] }
                return Request(acquire: claimant, mayWait: true, sent: sent).seen(
                    in: position?.tables,
                    behind: position?.holders
                )
            }
            let request = Request(heartbeat: heartbeat.name, waiters).seen(in: session.procedure.tables ?? 0)
            let call = Call(request, until: fixedDeadline, silenceLimit: limit) { [self] in
                guard case .places(let answer, let seen) = $0, answer.places.count == claimants.count else {
                    throw MalformedAnswer()
                }
                if let seen { session.procedure.update(tables: seen.tables) }
                heartbeat.answered(answer, for: claimants, sent: sent)
                let waiting = zip(claimants, answer.places).compactMap { claimant, place -> QueuePosition? in
                    guard case .queued(let ahead) = place else { return nil }
                    return updatePosition(claimant.claim.owner, ahead: ahead, behind: seen?.holders)
                }
                if let first = waiting.first { onEvent(.confirmed(first)) }
            }
            session.send(call)
            return call
        }
        try await call?.reply()
    }

    /// Fails the waiters if the server keeps refusing their heartbeats with an error that a retry cannot cure.
    func outcome(ofRefusal error: any Error) -> WaitOutcome<ServerGrant>? {
        let isFinal =
            error is MalformedAnswer || error is ConnectionFailure || (error as? PostgresError)?.isTransient == false
        return isFinal ? .failed(translate(error)) : nil
    }
}
