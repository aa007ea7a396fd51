import DistributedLocks
import NIOCore
import NetworkSupport
import Synchronization

/// Keeps one connection to a server, and sends requests on it.
///
/// It connects when it is first needed, and from then on again and again until it is closed: with full jitter between
/// the rounds, to all addresses, until one of them is a server that can be written to. An address that leads to a
/// replica is retried, since it may be a load balancer that picks the primary next time.
final class RedisClient: Sendable {
    /// The functions that a client calls, on the event loop and so in the order of events.
    struct Handlers: Sendable {
        /// A message has arrived.
        var onPush: @Sendable ([RESPValue]) -> Void = { _ in }
        /// A connection has been opened, perhaps again. What is known of the server's state may be out of date.
        var onConnect: @Sendable (ServerProfile) -> Void = { _ in }
        /// A connection that was opened has ended. Gets the time at which the server last sent something.
        var onEnd: @Sendable (_ lastArrival: LeaseClock.Instant) -> Void = { _ in }
        /// A further command for each handshake, whose reply is ``ServerProfile/check``.
        var check: @Sendable () -> RedisCommand? = { nil }
        /// No server accepts this client: all waits end.
        var onDenied: @Sendable (LockError) -> Void = { _ in }
        /// The other hosts of the URL have been compared with the server of the last connection, perhaps after
        /// ``onConnect``. Says whether they belong together.
        var onSurveyed: @Sendable (_ isUnited: Bool) -> Void = { _ in }
        /// Hears of a server that is silent, and of a connection that has ended.
        var silenceHandler: ReplyReader.SilenceHandler?
    }

    private let clock: LeaseClock
    private let channel: String?
    private let eventLoop: any EventLoop
    private let timers: Timers
    private let gate: ConnectionGate<RedisConnection>
    private let loop: NIOLoopBoundBox<ConnectionLoop?>
    private let mayStart = Atomic(true)
    private let isClosed = Atomic(false)

    /// Makes a client that is not connected. The names are those of the servers to try, in their order.
    /// `former` is the last connection of a client that this one replaces: the server is made to end it.
    /// `followsLogin` says that another client of the store has logged in before this one does.
    init(
        _ configuration: RedisConfiguration,
        to names: [ServerName],
        for purpose: ConnectionPurpose,
        on platform: ClientPlatform,
        after former: ServerConnection? = nil,
        followsLogin: Bool = false,
        handlers: Handlers = Handlers()
    ) {
        clock = platform.clock
        channel = purpose.channel
        eventLoop = platform.executor.eventLoop
        timers = Timers(clock: platform.clock, executor: platform.executor)
        let connections = ConnectionLoop(
            configuration,
            names,
            purpose,
            platform,
            timers,
            handlers,
            after: former,
            followsLogin: followsLogin
        )
        gate = connections.gate
        loop = NIOLoopBoundBox.makeBoxSendingValue(connections, eventLoop: eventLoop)
    }

    /// The connection, if there is one at this moment.
    var current: RedisConnection? { gate.current }
    var isConnected: Bool { gate.isConnected }

    /// Whether there has ever been a connection.
    var hasBeenConnected: Bool { gate.hasBeenConnected }

    /// Whether waiting for a connection does not help: a certificate that is not trusted, another protocol.
    var isHopeless: Bool { gate.isHopeless }

    /// Sends a request in this step: what is sent later arrives later. `isLocked` says that the caller holds a mutex.
    func send(_ request: PendingRequest, on connection: RedisConnection, isLocked: Bool = false) {
        subscribeIfNeeded(on: connection, until: request.deadline)
        connection.send(request, isLocked: isLocked)
    }

    /// The connection, as soon as there is one.
    ///
    /// - Throws: `LockError` if there is none in time, or waiting does not help; ``RequestFailure/cancelled``.
    func connection(_ wait: ConnectionWait) async throws -> RedisConnection {
        if let current = gate.current { return current }
        start()
        return try await gate.connection(wait)
    }

    /// The server behind a connection cannot be used: looks for the next one.
    func abandon(_ connection: RedisConnection) {
        retire(connection)
        connection.close()
    }

    /// The names stand for another server now: the next attempt to connect comes without a pause.
    func hurry() { eventLoop.execute { [loop] in loop.value?.hurry() } }

    /// Ends the connection, and everything that waits for a reply.
    func close() {
        // After the first call the event loop may shut down.
        guard !isClosed.exchange(true, ordering: .relaxed) else { return }
        mayStart.store(false, ordering: .relaxed)
        gate.close()
        eventLoop.execute { [loop] in
            loop.value?.stop()
            loop.value = nil
        }
        timers.close()
    }

    /// Retries a subscription that the handshake did not get, ahead of a request that may cause messages.
    private func subscribeIfNeeded(on connection: RedisConnection, until deadline: LeaseClock.Instant) {
        guard connection.lacksSubscription.load(ordering: .relaxed), let channel,
            connection.lacksSubscription.exchange(false, ordering: .relaxed)
        else { return }
        let request = PendingRequest(
            [RedisCommand("SUBSCRIBE", channel)],
            deadline: deadline,
            sent: clock.now,
            onEnd: {
                if case .success(.push) = $0 { return }
                connection.lacksSubscription.store(true, ordering: .relaxed)
            }
        )
        connection.send(request, isLocked: true)
    }

    /// Nothing more is sent on a connection.
    func retire(_ connection: RedisConnection) {
        gate.lost(nil) { $0 === connection }
    }

    /// Begins to connect, unless that has been done.
    func start() {
        if mayStart.exchange(false, ordering: .relaxed) { eventLoop.execute { [loop] in loop.value?.start() } }
    }
}
