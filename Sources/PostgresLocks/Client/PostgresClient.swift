import DistributedLocks
import NetworkSupport

/// Sends requests on the one connection of a store.
final class PostgresClient: Sendable {
    enum Event: Sendable {
        case message(Message)
        /// Messages may have been lost, and the server may be another one.
        case reconnected
        case denied(LockError)
    }

    let configuration: PostgresConfiguration
    let clock: LeaseClock
    let timers: Timers
    let connector: Connector<Session>

    init(
        _ configuration: PostgresConfiguration,
        on platform: ClientPlatform,
        onEvent: @escaping @Sendable (Event) -> Void
    ) throws(LockError) {
        let (clock, timers) = (platform.clock, Timers(clock: platform.clock, executor: platform.executor))
        (self.configuration, self.clock, self.timers) = (configuration, clock, timers)
        let handshake = Handshake(
            configuration,
            try PostgresSchema(named: configuration.schema),
            random: platform.random
        )
        let onMessage: @Sendable (Substring) -> Void = {
            if let message = try? Message($0) { onEvent(.message(message)) }
        }
        let handlers = Connector<Session>.Handlers(
            prepare: { (connection, epoch) throws(ConnectionFailure) in
                let caller = try await handshake.run(on: connection, epoch: epoch)
                return Session(caller, on: connection, clock: clock, timers: timers, onMessage: onMessage)
            },
            onReconnect: { onEvent(.reconnected) },
            onNotification: { onMessage($0[...]) },
            onDenied: { onEvent(.denied($0)) }
        )
        connector = Connector(configuration, on: platform, timers: timers, handlers)
    }

    var session: Session? { connector.gate.current }

    /// The request timeout from now.
    var defaultDeadline: LeaseClock.Instant { clock.now.advanced(by: configuration.requestTimeout) }

    /// Sends a request, and retries on the next connection where that is harmless.
    ///
    /// - Parameters:
    ///   - request: The request.
    ///   - lease: The lease that depends on a timely answer.
    ///   - limit: The deadline; by default the request timeout.
    ///   - inspect: See ``Call/Inspector``.
    /// - Returns: The reply.
    /// - Throws: `RequestFailure`, `LockError`, ``PostgresError`` or ``MalformedAnswer``.
    @discardableResult
    func send(
        _ request: Request,
        lease: Duration? = nil,
        until limit: LeaseClock.Instant? = nil,
        inspect: Call.Inspector? = nil
    ) async throws -> Call.Reply {
        let deadline = limit ?? defaultDeadline
        let silenceLimit = lease.map { configuration.silenceLimit(for: [$0]) } ?? configuration.requestTimeout * 2
        while true {
            let session = if let session { session } else { try await connector.connection(.usual(until: deadline)) }
            guard !Task.isCancelled else { throw RequestFailure.cancelled }
            let call = Call(request, until: deadline, silenceLimit: silenceLimit, inspect: inspect)
            session.send(call)
            do {
                return try await call.reply()
            } catch let failure as RequestFailure where clock.now < deadline {
                guard failure.wasNotCarriedOut || failure.wasCutOff && request.isRepeatable else { throw failure }
            }
        }
    }

    /// The same, with errors for users. `read` returns `nil` for an answer that does not fit the request.
    func ask<Value>(_ request: Request, read: (Answer) -> Value?) async throws -> Value {
        do {
            guard let value = read(try await send(request).answer) else { throw MalformedAnswer() }
            return value
        } catch {
            throw translate(error)
        }
    }

    func translate(_ error: any Error) -> any Error {
        let isCancelled = error is CancellationError || error as? RequestFailure == .cancelled
        return isCancelled ? CancellationError() : LockError(error, store: configuration.label)
    }
}

extension PostgresClient: HeartbeatSending {
    func send(_ heartbeat: Heartbeat) async throws {
        guard let session else { throw RequestFailure.notSent("there is no connection") }
        let call = heartbeat.compose { claimants, _ in
            let (sent, limit) = (clock.now, configuration.silenceLimit(for: claimants.map(\.ttl)))
            let request = Request(heartbeat: heartbeat.name, claimants, sent: sent)
            let call = Call(request, until: defaultDeadline, silenceLimit: limit) {
                guard case .places(let answer) = $0, answer.places.count == claimants.count else {
                    throw MalformedAnswer()
                }
                heartbeat.answered(answer, for: claimants, sent: sent)
                return nil
            }
            session.send(call)
            return call
        }
        try await call?.reply()
    }

    func outcome(ofRefusal error: any Error) -> WaitOutcome<ServerGrant>? {
        error is MalformedAnswer || (error as? PostgresError)?.isTransient == false ? .failed(translate(error)) : nil
    }
}
