import DistributedLocks
import NIOCore
import NetworkSupport
import Synchronization

/// Keeps one connection to one of the configured servers: connects on first use, and reconnects until it is closed.
///
/// This is the thread-safe front of a ``ConnectorLoop``, which does the work on the event loop. `Ready` is what the
/// handler `prepare` makes of a connection after its login. Callers get a connection only once that has succeeded.
final class Connector<Ready: Sendable>: Sendable {
    /// The callbacks of the connector's user. All but `prepare` are called on the event loop.
    struct Handlers: Sendable {
        /// Runs the handshake after the login. The epoch counts the connections that were used before.
        var prepare: @Sendable (ConnectionHandle, _ epoch: Int) async throws(ConnectionFailure) -> Ready
        var onReconnect: @Sendable () -> Void = {}
        var onNotification: @Sendable (String) -> Void = { _ in }
        var onDenied: @Sendable (LockError) -> Void = { _ in }
        /// Whether leases depend on the next connection. Failed attempts are then retried sooner.
        var isUrgent: @Sendable () -> Bool = { false }
    }

    /// Has the current connection, and the tasks that wait for one.
    let gate: ConnectionGate<Ready>
    private let loop: NIOLoopBoundBox<ConnectorLoop<Ready>?>
    private let executor: EventLoopExecutor
    /// Whether the connector is at rest: not started yet, or parked.
    private let mayStart = Atomic(true)
    private let isClosed = Atomic(false)

    init(_ configuration: PostgresConfiguration, on platform: ClientPlatform, timers: Timers, _ handlers: Handlers) {
        let owner = ConnectorLoop(configuration, platform, timers, handlers)
        (gate, executor) = (owner.reconnector.gate, platform.executor)
        loop = NIOLoopBoundBox.makeBoxSendingValue(owner, eventLoop: platform.executor.eventLoop)
    }

    /// Returns the current connection, or waits for one; see `ConnectionGate.connection`.
    func connection(_ wait: ConnectionWait) async throws -> Ready {
        if let current = gate.current { return current }
        start()
        return try await gate.connection(wait)
    }

    /// Begins to connect, for the first time or after ``park(if:)``. At any other time it does nothing.
    func start() {
        guard mayStart.exchange(false, ordering: .relaxed), !isClosed.load(ordering: .relaxed) else { return }
        loop.eventLoop.execute { [loop] in loop.value?.reconnector.start() }
    }

    /// Whether there is no connection only because ``park(if:)`` has closed it.
    var isParked: Bool { gate.isPaused }

    /// Closes the connection if it is idle, and does not reconnect until one is needed. Returns whether it was closed.
    func park(if isIdle: @escaping @Sendable (Ready) -> Bool) async -> Bool {
        guard !isClosed.load(ordering: .relaxed) else { return false }
        return await withCheckedContinuation { continuation in
            executor.onLoop { [self] in
                guard let current = gate.current, isIdle(current) else { return continuation.resume(returning: false) }
                // Set before the gate loses the connection: a request that finds none has to be able to start the next
                // one.
                mayStart.store(true, ordering: .relaxed)
                loop.value?.park()
                continuation.resume(returning: true)
            }
        }
    }

    /// Disconnects for good. An idle connection sends `Terminate` first; without it the server would log the end of
    /// TLS.
    func close() {
        // Only the first call may use the event loop, which can shut down afterwards.
        guard !isClosed.exchange(true, ordering: .relaxed) else { return }
        gate.close()
        loop.eventLoop.execute { [loop] in loop.value.take()?.stop() }
    }
}
