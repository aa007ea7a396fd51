import DistributedLocks
import NIOCore
import NetworkSupport
import Synchronization

/// Keeps one connection to one of the servers, from its first use until it is closed.
final class Connector<Ready: Sendable>: Sendable {
    /// All but `prepare` are called on the event loop.
    struct Handlers: Sendable {
        /// Checks a server after the login. The epoch counts the connections that were used before.
        var prepare: @Sendable (ConnectionHandle, _ epoch: Int) async throws(ConnectionFailure) -> Ready
        var onReconnect: @Sendable () -> Void = {}
        var onNotification: @Sendable (String) -> Void = { _ in }
        var onDenied: @Sendable (LockError) -> Void = { _ in }
        /// Whether leases depend on the next connection.
        var isUrgent: @Sendable () -> Bool = { false }
    }

    let gate: ConnectionGate<Ready>
    private let loop: NIOLoopBoundBox<ConnectorLoop<Ready>?>
    private let executor: EventLoopExecutor
    private let mayStart = Atomic(true)
    private let isClosed = Atomic(false)

    init(_ configuration: PostgresConfiguration, on platform: ClientPlatform, timers: Timers, _ handlers: Handlers) {
        let owner = ConnectorLoop(configuration, platform, timers, handlers)
        (gate, executor) = (owner.reconnector.gate, platform.executor)
        loop = NIOLoopBoundBox.makeBoxSendingValue(owner, eventLoop: platform.executor.eventLoop)
    }

    /// See `ConnectionGate.connection`.
    func connection(_ wait: ConnectionWait) async throws -> Ready {
        if let current = gate.current { return current }
        start()
        return try await gate.connection(wait)
    }

    /// Begins to connect, for the first time or after ``park(if:)``.
    func start() {
        guard mayStart.exchange(false, ordering: .relaxed), !isClosed.load(ordering: .relaxed) else { return }
        loop.eventLoop.execute { [loop] in loop.value?.reconnector.start() }
    }

    /// Whether the connection is missing only because it was given up.
    var isParked: Bool { gate.isPaused }

    /// Closes an idle connection until it is needed again. Returns whether it has.
    func park(if isIdle: @escaping @Sendable (Ready) -> Bool) async -> Bool {
        guard !isClosed.load(ordering: .relaxed) else { return false }
        return await withCheckedContinuation { continuation in
            executor.onLoop { [self] in
                guard let current = gate.current, isIdle(current) else { return continuation.resume(returning: false) }
                // Before the gate loses the connection: a request that finds none has to start the next one.
                mayStart.store(true, ordering: .relaxed)
                loop.value?.park()
                continuation.resume(returning: true)
            }
        }
    }

    /// Sends the server a goodbye; it would log the end of TLS without one.
    func close() {
        // After the first call the event loop may shut down.
        guard !isClosed.exchange(true, ordering: .relaxed) else { return }
        gate.close()
        loop.eventLoop.execute { [loop] in loop.value.take()?.stop() }
    }
}
