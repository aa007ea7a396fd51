import DistributedLocks
import NetworkSupport
import Synchronization

/// The connections of a store: a limited number for requests, and one for the watch.
final class ConnectionPool: Sendable {
    enum Priority {
        case normal
        /// It follows a read, which would go stale during a second wait at the end of the queue.
        case continued
        /// A lease or a hand-over depends on it.
        case urgent
        /// Does not count against the limit.
        case watch
    }

    /// A request has not got its turn in time, and was not sent.
    struct NoTurn: Error {}

    private struct State {
        var idle: [(connection: HTTPConnection, since: LeaseClock.Instant)] = []
        var busy: [HTTPConnection] = []
        var requests = 0
        var urgent: ArraySlice<Latch<Bool>> = []
        var normal: ArraySlice<Latch<Bool>> = []
        var dialer: (tls: ServerTLS?, value: any Dialer)?
        var isClosed = false
    }

    private static let mostRequests = 16
    /// Load balancers drop idle connections, some without notice.
    private static let idleTimeout = Duration.seconds(50)

    private let cluster: Cluster
    private let platform: ClientPlatform
    private let timers: Timers
    private let state = Mutex(State())

    init(_ cluster: Cluster, on platform: ClientPlatform, timers: Timers) {
        (self.cluster, self.platform, self.timers) = (cluster, platform, timers)
    }

    var isClosed: Bool { state.withLock { $0.isClosed } }

    /// The wait for a turn and connecting each have the request timeout, but end at `limit`.
    func withConnection<Value>(
        tls: ServerTLS?,
        _ priority: Priority,
        until limit: LeaseClock.Instant?,
        _ body: (HTTPConnection) async throws -> Value
    ) async throws -> Value {
        if priority != .watch { try await waitForTurn(priority, until: deadline(atMost: limit)) }
        defer { if priority != .watch { passTurn() } }
        let now = platform.clock.now
        closeIdle { !$0.isOpen || $0.tls != tls || $1.duration(to: now) > Self.idleTimeout }
        let (connection, dialer) = try checkOut(tls, priority)
        defer {
            state.withLock { state in
                state.busy.removeAll { $0 === connection }
                if connection.isOpen { state.idle.append((connection, platform.clock.now)) }
            }
        }
        do {
            if let dialer { try await connection.open(cluster.address, by: dialer, until: deadline(atMost: limit)) }
            return try await body(connection)
        } catch let failure as ConnectionFailure {
            // The others probably lead to the same server.
            closeIdle { _, _ in true }
            throw failure
        }
    }

    func close() {
        let busy = state.withLock { state in
            state.isClosed = true
            return state.busy
        }
        for connection in busy { connection.close() }
        closeIdle { _, _ in true }
    }

    private func deadline(atMost limit: LeaseClock.Instant?) -> LeaseClock.Instant {
        let usual = platform.clock.now.advanced(by: cluster.configuration.requestTimeout)
        return min(usual, limit ?? usual)
    }

    /// A new connection comes with its dialer.
    private func checkOut(_ tls: ServerTLS?, _ priority: Priority) throws -> (HTTPConnection, (any Dialer)?) {
        try state.withLock { state in
            guard !state.isClosed else { throw LockError.closed(store: cluster.configuration.label) }
            if state.dialer == nil || state.dialer?.tls != tls {
                state.dialer = (tls, try cluster.makeDialer(tls: tls, on: platform))
            }
            // A watch keeps its connection. If it took the last one, a hand-over would wait for TCP and TLS.
            let reserved = priority == .watch ? 1 : 0
            let idle = state.idle.count > reserved ? state.idle.removeLast().connection : nil
            let connection = idle ?? HTTPConnection(tls: tls, on: platform, timers: timers)
            state.busy.append(connection)
            return (connection, idle == nil ? state.dialer?.value : nil)
        }
    }

    private func closeIdle(where isMeant: (HTTPConnection, LeaseClock.Instant) -> Bool) {
        let ended = state.withLock { state in
            let start = state.idle.partition { isMeant($0.connection, $0.since) }
            defer { state.idle.removeSubrange(start...) }
            return state.idle[start...].map(\.connection)
        }
        for connection in ended { connection.close() }
    }

    private func waitForTurn(_ priority: Priority, until deadline: LeaseClock.Instant) async throws {
        try Task.checkCancellation()
        let turn = Latch<Bool>()
        state.withLock { state in
            if state.requests < Self.mostRequests {
                state.requests += 1
                turn.open(true)
            } else if priority == .urgent || priority == .continued {
                state.urgent.append(turn)
            } else {
                // While renewals take all turns, nothing else removes the requests that have given up.
                while state.normal.first?.current == false { state.normal.removeFirst() }
                state.normal.append(turn)
            }
        }
        await turn.wait(until: deadline, on: platform.clock)
        turn.open(false)
        guard turn.current != true else { return }
        try Task.checkCancellation()
        throw NoTurn()
    }

    private func passTurn() {
        while true {
            let next = state.withLock { state in
                let next = state.urgent.popFirst() ?? state.normal.popFirst()
                if next == nil { state.requests -= 1 }
                return next
            }
            next?.open(true)
            guard next?.current == false else { return }
        }
    }
}
