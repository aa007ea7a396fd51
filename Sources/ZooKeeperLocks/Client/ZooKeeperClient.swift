import DistributedLocks
import Logging
import NIOCore
import NetworkSupport
import Synchronization

/// A client of a ZooKeeper ensemble: one session, and at most one connection at a time.
///
/// It connects when it is first needed, and from then on again and again until it is closed. It knows nothing of locks.
final class ZooKeeperClient: Sendable {
    /// What is called, on the event loop and so in the order of events. It must not block.
    struct Handlers: Sendable {
        /// A session has expired, and all its ephemeral nodes with it.
        var onExpired: @Sendable (Int64) -> Void = { _ in }
        /// No server accepts the client: no claim needs to wait any longer.
        var onDenied: @Sendable (LockError) -> Void = { _ in }
    }

    private struct State {
        var view: SessionView
        var isStarted = false
        var isClosed = false
        var lastAnswer: LeaseClock.Instant?
        var outbox: [RequestBatch] = []
        var whenAttached: (@Sendable () -> Void)?
    }

    let configuration: ZooKeeperConfiguration
    let clock: LeaseClock
    let executor: EventLoopExecutor
    private let logger: Logger
    private let timers: Timers
    private let gate: ConnectionGate<Void>
    let loop: NIOLoopBoundBox<ClientLoop?>
    private let handlers: Handlers
    private let state: Mutex<State>
    private let hasClosed = Latch<Void>()

    /// Makes a client that is not connected.
    init(_ configuration: ZooKeeperConfiguration, on platform: ClientPlatform, handlers: Handlers) {
        self.configuration = configuration
        (clock, logger, executor) = (platform.clock, platform.logger, platform.executor)
        self.handlers = handlers
        timers = Timers(clock: clock, executor: executor)
        state = Mutex(State(view: SessionView(times: SessionTimes(timeout: configuration.sessionTimeout))))
        let loop = ClientLoop(configuration, on: platform, timers: timers, onDenied: handlers.onDenied)
        gate = loop.gate
        self.loop = NIOLoopBoundBox.makeBoxSendingValue(loop, eventLoop: executor.eventLoop)
    }

    /// What is known of the session now.
    var view: SessionView { state.withLock { $0.view } }

    /// When the server has last sent something; `nil` without a connection.
    var lastAnswer: LeaseClock.Instant? { state.withLock { $0.view.isAttached ? $0.lastAnswer : nil } }

    /// Whether there has ever been a connection.
    var hasBeenAttached: Bool { gate.hasBeenConnected }

    /// Whether a request can be sent at this moment.
    var isConnected: Bool { gate.isConnected }

    /// Why there is no connection, or why the last one ended; `nil` once a connection has served.
    var lastError: LockError? { gate.lastError }

    /// Sends requests, one right after the other, as soon as there is a connection, and waits for all answers.
    ///
    /// - Parameters:
    ///   - requests: The operations to send, each with the watch that it sets.
    ///   - deadline: When to give up.
    ///   - isAbsolute: Whether paths are taken as they are, and not as below the chroot.
    ///   - onSend: Called just before they leave, perhaps more than once.
    /// - Returns: Their outcomes. Failures of single requests are among the outcomes.
    /// - Throws: `LockError` if there is no connection until then, or there never has been one and it cannot be had;
    ///   ``RequestFailure/cancelled``.
    func send(
        _ requests: [(Operation, Watch?)],
        until deadline: LeaseClock.Instant,
        isAbsolute: Bool = false,
        onSend: () throws -> Void = {}
    ) async throws -> [RequestBatch.Outcome] {
        while true {
            try await attached(.usual(until: deadline))
            try onSend()
            let batch = RequestBatch(requests, isAbsolute: isAbsolute)
            let ticket = timers.schedule(at: deadline) { batch.end(.overdue) }
            defer { timers.cancel(ticket) }
            post(batch)
            let outcomes = await batch.outcomes()
            let isUntouched = outcomes.allSatisfy { if case .failure(.notSent) = $0 { true } else { false } }
            guard isUntouched, clock.now < deadline else { return outcomes }
        }
    }

    /// Sends requests that set no watch; see ``send(_:until:isAbsolute:onSend:)``.
    func send(
        _ operations: [Operation],
        until deadline: LeaseClock.Instant,
        isAbsolute: Bool = false
    ) async throws -> [RequestBatch.Outcome] {
        try await send(operations.map { ($0, Watch?.none) }, until: deadline, isAbsolute: isAbsolute)
    }

    /// Sends one request; see ``send(_:until:isAbsolute:onSend:)``.
    ///
    /// - Throws: Also the ``RequestFailure`` or ``ServerError`` of the request.
    func send(_ operation: Operation, watch: Watch? = nil, until deadline: LeaseClock.Instant) async throws -> Reply {
        guard let outcome = try await send([(operation, watch)], until: deadline).first else {
            throw RequestFailure.cancelled
        }
        return try outcome.get().result.get()
    }

    /// Removes a watch that no longer wants events of these paths.
    func forget(_ watch: Watch, at paths: [String]) {
        guard !state.withLock({ $0.isClosed }) else { return }
        executor.eventLoop.execute { self.loop.value?.forget(watch, at: paths) }
    }

    /// The number of nodes that have a watch of this client.
    func watchCount() async throws -> Int {
        try await executor.eventLoop.submit { self.loop.value?.machine.watches.count ?? 0 }.get()
    }

    /// Suspends until there is a connection.
    ///
    /// - Throws: `LockError` if there is none in time, or waiting is of no use; ``RequestFailure/cancelled``.
    func attached(_ wait: ConnectionWait) async throws {
        guard !state.withLock({ $0.isClosed }) else { throw LockError.closed(store: configuration.label) }
        if gate.current != nil { return }
        start()
        try await gate.connection(wait)
    }

    /// Ends the session, if it can be reached within a second, and with it everything that waits for an answer.
    func close() async {
        let (isStarted, isFirst) = state.withLock { state in
            defer { state.isClosed = true }
            return (state.isStarted, !state.isClosed)
        }
        if isFirst {
            guard isStarted else { return shut() }
            executor.eventLoop.execute { self.loop.value?.close() }
        }
        let waiter = hasClosed.enter()
        _ = await hasClosed.value(for: waiter)
    }

    /// Ends the session like ``close()``, without a caller that waits for the end.
    deinit {
        let (loop, timers) = (loop, timers)
        let (isOpen, isClosed) = state.withLock { ($0.isStarted, $0.isClosed) }
        // The event loop may have shut down since.
        guard !isClosed else { return }
        executor.eventLoop.execute {
            let end = {
                loop.value = nil
                timers.close()
            }
            guard isOpen, let session = loop.value else { return end() }
            session.onClosed = end
            session.close()
        }
    }
}

extension ZooKeeperClient {
    /// From now on, something is done whenever there is a connection (again), on the event loop. It must not block.
    func whenAttached(_ action: @escaping @Sendable () -> Void) {
        state.withLock { $0.whenAttached = action }
    }

    private func start() {
        let isFirst = state.withLock { state in
            defer { state.isStarted = true }
            return !state.isStarted
        }
        guard isFirst else { return }
        executor.eventLoop.execute {
            self.loop.value?.client = self
            self.loop.value?.start()
        }
    }

    /// Everything that is posted within one turn of the event loop leaves in one write, in order.
    private func post(_ batch: RequestBatch) {
        let isFirst = state.withLock { state -> Bool? in
            guard !state.isClosed else { return nil }
            state.outbox.append(batch)
            return state.outbox.count == 1
        }
        guard let isFirst else { return batch.end(.closed) }
        guard isFirst else { return }
        executor.eventLoop.execute {
            let batches = self.state.withLock { state in
                defer { state.outbox.removeAll(keepingCapacity: true) }
                return state.outbox
            }
            self.loop.value?.submit(batches)
        }
    }
}

// The events of the session, on the event loop.
extension ZooKeeperClient {
    func attached(_ info: SessionInfo) {
        logger.debug(
            "Attached to a server",
            metadata: ["zookeeper.session": "\(info.id.hex)", "zookeeper.timeout": "\(info.timeout)"]
        )
        let action = state.withLock { state in
            state.view.id = info.id
            state.view.times = SessionTimes(timeout: info.timeout)
            state.view.isAttached = true
            return state.whenAttached
        }
        action?()
        _ = gate.connected(())
    }

    func heard() { state.withLock { $0.lastAnswer = clock.now } }

    func detached(_ failure: ConnectionFailure) {
        state.withLock { $0.view.isAttached = false }
        gate.lost(failure)
    }

    func expired(_ id: Int64) {
        logger.info("The session has expired", metadata: ["zookeeper.session": "\(id.hex)"])
        state.withLock { state in
            state.view.id = nil
            state.view.deadline = nil
            state.view.lastConfirmed = nil
        }
        handlers.onExpired(id)
    }

    func proved(until deadline: LeaseClock.Instant?, lastConfirmed: LeaseClock.Instant?) {
        state.withLock { state in
            state.view.deadline = deadline
            state.view.lastConfirmed = lastConfirmed
        }
    }

    func shut() {
        let batches = state.withLock { state in
            state.isClosed = true
            state.view.isAttached = false
            state.view.id = nil
            defer { state.outbox = [] }
            return state.outbox
        }
        for batch in batches { batch.end(.closed) }
        gate.close()
        timers.close()
        hasClosed.open(())
    }
}

extension Int64 {
    /// As ZooKeeper's own tools write session ids and transactions.
    var hex: String { "0x" + String(UInt64(bitPattern: self), radix: 16) }
}
