package import DistributedLocks
package import Logging
public import Synchronization

/// The present connection of a client, and the requests that wait for one.
@usableFromInline package final class ConnectionGate<Connection: Sendable>: Sendable {
    private typealias Outcome = Latch<Result<Connection, LockError>>

    private struct State {
        var connection: Connection?
        /// Opened with the next connection, or by an error that waiting does not resolve.
        var next = Outcome()
        /// Opened also when every address has failed.
        var round = Outcome()
        /// Kept until a connection has served.
        var lastError: LockError?
        var hasBeenConnected = false
        /// Whether addresses are being tried at this moment, and whether all have failed since the last connection.
        var isInRound = false
        var hasRoundFailed = false
        /// Whether the servers only take no more connections.
        var isFull = false
        var isHopeless = false
        var isPaused = false
        var awaitsPassword = false
        var isClosed = false
        /// How many requests wait for longer than a round, and whether a warning about that has been logged.
        var patientCount = 0
        var hasWarned = false
    }

    /// The label of the store.
    let store: String
    private let clock: LeaseClock
    private let timers: Timers
    private let logger: Logger
    private let slowLookup: @Sendable () -> ConnectionFailure?
    private let addressKey: String
    /// How long a request without a limit waits for the very first connection.
    private let firstWait: Duration
    private let onDenied: @Sendable (LockError) -> Void
    private let state = Mutex(State())
    /// A copy of the connection in `state`. Each request reads it, and generic code would look up its types each time.
    @usableFromInline let present = Mutex<Connection?>(nil)

    /// Makes a gate without a connection.
    ///
    /// - Parameters:
    ///   - configuration: Has the label of the store, and `connect-wait`.
    ///   - clock: The clock of the waits.
    ///   - timers: The timers that end waits.
    ///   - logger: Gets the failures, and a warning when a request waits for the store.
    ///   - slowLookup: The failure for a DNS lookup that still delays the connection, if there is one.
    ///   - onDenied: Called when no server accepts the client.
    package init<Configuration: ServerConfiguration>(
        _ configuration: Configuration,
        clock: LeaseClock,
        timers: Timers,
        logger: Logger,
        slowLookup: @escaping @Sendable () -> ConnectionFailure? = { nil },
        onDenied: @escaping @Sendable (LockError) -> Void
    ) {
        store = configuration.label
        addressKey = "\(Configuration.plainScheme).address"
        firstWait = configuration.connectWait
        self.clock = clock
        self.timers = timers
        self.logger = logger
        self.slowLookup = slowLookup
        self.onDenied = onDenied
    }

    /// The present connection; `nil` without one.
    @inlinable package var current: Connection? { present.withLock { $0 } }

    /// Whether there is a connection at this moment.
    @inlinable package var isConnected: Bool { present.withLock { $0 != nil } }

    /// Whether there has ever been a connection.
    package var hasBeenConnected: Bool { state.withLock { $0.hasBeenConnected } }

    /// Why there is no connection, or why the last one ended; `nil` once a connection has served.
    package var lastError: LockError? { state.withLock { $0.lastError } }

    /// Whether the last round has failed in a way that waiting does not resolve, and no connection has come since.
    package var isHopeless: Bool { state.withLock { $0.hasRoundFailed && $0.isHopeless } }

    /// The connection, as soon as there is one.
    ///
    /// - Throws: `LockError`, at once for an error that waiting does not resolve; ``RequestFailure/cancelled``.
    package func connection(_ wait: ConnectionWait) async throws -> Connection {
        let (connection, next, round, isLateInRound, hasBeenConnected) = try state.withLock { state throws(LockError) in
            guard !state.isClosed else { throw .closed(store: store) }
            let isLateInRound = state.isInRound && state.hasBeenConnected
            return (state.connection, state.next, state.round, isLateInRound, state.hasBeenConnected)
        }
        if let connection { return connection }
        switch wait {
        case .oneRound(let end):
            if isLateInRound {
                // Failures of an earlier round do not count: another round begins in a moment.
                do {
                    return try await outcome(of: round, until: end)
                } catch LockError.unreachable where clock.now < end {}
            }
            return try await outcome(of: isLateInRound ? state.withLock { $0.round } : round, until: end)
        case .usual(let end): return try await outcome(of: hasBeenConnected ? next : round, until: end)
        case .patient(let end): return try await countingWaiter { try await self.outcome(of: next, until: end) }
        case .unlimited:
            return try await countingWaiter {
                try await hasBeenConnected ? self.outcome(of: next, until: nil) : self.firstConnection()
            }
        }
    }

    /// Called with a new connection.
    ///
    /// - Returns: `false` if the client has been closed, and does not want the connection.
    package func connected(_ connection: Connection) -> Bool {
        let outcomes = state.withLock { state -> [Outcome]? in
            guard !state.isClosed else { return nil }
            set(connection, &state)
            state.hasBeenConnected = true
            state.isInRound = false
            state.hasRoundFailed = false
            return [state.next, state.round]
        }
        guard let outcomes else { return false }
        for outcome in outcomes { outcome.open(.success(connection)) }
        return true
    }

    /// A request has been answered on the connection.
    package func served() {
        state.withLock { state in
            (state.lastError, state.isPaused) = (nil, false)
            state.hasWarned = false
        }
    }

    /// A connection has ended, or must not be used.
    ///
    /// - Parameters:
    ///   - failure: The reason; `nil` if it will be reported later.
    ///   - isCurrent: Whether the lost connection is the present one.
    package func lost(_ failure: ConnectionFailure?, if isCurrent: (Connection) -> Bool = { _ in true }) {
        if let failure { log("The connection has ended", failure) }
        state.withLock { state in
            guard let connection = state.connection, isCurrent(connection) else { return }
            set(nil, &state)
            (state.next, state.round) = (Outcome(), Outcome())
            if let failure { state.lastError = failure.lockError(store: store) }
        }
    }

    /// The client gives up its connection, although nothing has failed.
    package func pause() {
        state.withLock { $0.isPaused = true }
        lost(nil)
    }

    /// Whether it has done so, and since then no request was answered and no round has failed.
    package var isPaused: Bool { state.withLock { $0.isPaused } }

    /// All addresses are being tried.
    func roundBegan() {
        state.withLock { $0.isInRound = true }
    }

    /// Whether a login waits for its password closure.
    func setAwaitsPassword(_ awaitsPassword: Bool) {
        state.withLock { $0.awaitsPassword = awaitsPassword }
    }

    /// One address has failed.
    func attemptFailed(_ failure: ConnectionFailure) { log("Cannot connect", failure) }

    /// The next round may well succeed, as with a newer password after a rejected login: ends no wait.
    func willBeRetried(after cause: ConnectionFailure) {
        var failure = cause
        failure.kind = .passing
        state.withLock { state in
            state.lastError = failure.lockError(store: store)
            state.isPaused = false
            state.isInRound = false
        }
    }

    /// Every address has failed: ends the waits of requests that wait for one round only.
    ///
    /// - Parameters:
    ///   - error: Why.
    ///   - isHopeless: Whether waiting does not resolve that, unless there has been a connection before.
    ///   - isFull: Whether there is a server, which takes no more connections.
    package func roundFailed(_ error: LockError, isHopeless: Bool, isFull: Bool = false) {
        let (outcomes, mustWarn) = state.withLock { state -> ([Outcome], Bool) in
            guard !state.isClosed else { return ([], false) }
            (state.lastError, state.isPaused) = (error, false)
            state.isInRound = false
            state.hasRoundFailed = true
            (state.isHopeless, state.isFull) = (isHopeless, isFull)
            let endsAll =
                switch error {
                case .denied: true
                case .invalid: !state.hasBeenConnected
                default: isHopeless && !state.hasBeenConnected
                }
            let outcomes = endsAll ? [state.next, state.round] : [state.round]
            state.round = Outcome()
            if endsAll { state.next = Outcome() }
            return (outcomes, !endsAll && isTimeToWarn(&state))
        }
        if mustWarn { warn(error) }
        for outcome in outcomes { outcome.open(.failure(error)) }
        if case .denied = error { onDenied(error) }
    }

    /// Ends all waits, also those that begin later.
    package func close() {
        let outcomes = state.withLock { state in
            state.isClosed = true
            set(nil, &state)
            return [state.next, state.round]
        }
        for outcome in outcomes { outcome.open(.failure(.closed(store: store))) }
    }

    private func set(_ connection: Connection?, _ state: inout State) {
        state.connection = connection
        present.withLock { $0 = connection }
    }

    /// The very first connection. A server that only takes no more connections is waited for longer: other clients will
    /// end theirs.
    private func firstConnection() async throws -> Connection {
        let note = "gave up after connect-wait=\(firstWait.writtenText)"
        while true {
            let next = state.withLock { $0.next }
            do {
                return try await outcome(of: next, until: clock.now.advanced(by: firstWait), note)
            } catch LockError.unreachable where state.withLock({ $0.isFull }) {
                continue
            }
        }
    }

    private func outcome(
        of latch: Outcome,
        until end: LeaseClock.Instant?,
        _ note: String? = nil
    ) async throws -> Connection {
        let waiter = latch.enter()
        let ticket = end.map { timers.schedule(at: $0) { latch.giveUp(waiter) } }
        defer { if let ticket { timers.cancel(ticket) } }
        let result = await withTaskCancellationHandler {
            await latch.value(for: waiter)
        } onCancel: {
            latch.giveUp(waiter)
        }
        if Task.isCancelled { throw RequestFailure.cancelled }
        if let result { return try result.get() }
        let lookupError = slowLookup()?.lockError(store: store)
        let error = state.withLock { state in
            let late = LockError.unreachable(store: store, reason: "the password closure has not returned in time")
            if state.awaitsPassword { return late }
            // A failed round has named its slow lookups, and what the other servers have said.
            if let lookupError, !state.hasRoundFailed { return lookupError }
            return state.lastError ?? .unreachable(store: store, reason: "no connection in time")
        }
        guard case .unreachable(_, let reason) = error, let note else { throw error }
        throw LockError.unreachable(store: store, reason: "\(reason); \(note)")
    }

    /// Waits for a connection as one of the requests that a warning is about.
    private func countingWaiter(_ wait: () async throws -> Connection) async throws -> Connection {
        let error = state.withLock { state -> LockError? in
            state.patientCount += 1
            guard state.hasRoundFailed, let error = state.lastError, isTimeToWarn(&state) else { return nil }
            return error
        }
        defer { state.withLock { $0.patientCount -= 1 } }
        if let error { warn(error) }
        return try await wait()
    }

    private func isTimeToWarn(_ state: inout State) -> Bool {
        guard state.patientCount > 0, !state.hasWarned else { return false }
        state.hasWarned = true
        return true
    }

    private func warn(_ error: LockError) {
        logger.warning("waiting for the store: \(error)")
    }

    private func log(_ event: Logger.Message, _ failure: ConnectionFailure) {
        logger.debug(event, metadata: [addressKey: "\(failure.address ?? "")", "error": "\(failure.reason)"])
    }
}
