import DistributedLocks
import NetworkSupport
import Synchronization

/// The HTTP/1.1 connections of one store to its API server. Each serves one request at a time, and is then reused.
///
/// At most 16 requests are in flight, not counting watches. Further ones wait for a turn, urgent ones first, so that
/// renewals get through a backlog. A connection is reused only with the TLS settings that it was opened with, so
/// rotated certificates take effect with the next request.
///
/// An API server that stops closes its port and its idle connections, and then waits up to a minute for open watches.
/// Nobody can renew a lease in that time. So the pool closes its watches when a new connection is refused.
final class ConnectionPool: Sendable {
    enum Priority {
        case normal
        /// A later request of an attempt to write. It queues with the urgent ones, since the read before it would go
        /// stale during a second wait at the end of the queue.
        case continued
        /// A lease or a hand-over depends on the request.
        case urgent
        /// A watch, which does not count against the limit.
        case watch
    }

    /// A request has not got its turn in time, and was not sent.
    struct NoTurn: Error {}

    private struct State {
        var idle: [(connection: HTTPConnection, since: LeaseClock.Instant)] = []
        var busy: [HTTPConnection] = []
        /// The busy connections that are for watches.
        var watches: [HTTPConnection] = []
        /// How many requests have a turn.
        var requests = 0
        /// The requests that wait for a turn. A latch opens with `true` for a turn, or with `false` if its request
        /// gives up.
        var urgent: ArraySlice<Latch<Bool>> = []
        var normal: ArraySlice<Latch<Bool>> = []
        var dialer: (tls: ServerTLS?, value: any Dialer)?
        var isClosed = false
    }

    private static let maximumRequests = 16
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

    /// Runs `body` with an idle or a new connection. The wait for a turn and connecting each have the request timeout,
    /// but end at `limit`.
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
                state.watches.removeAll { $0 === connection }
                if connection.isOpen { state.idle.append((connection, platform.clock.now)) }
            }
        }
        do {
            if let dialer { try await open(connection, by: dialer, until: deadline(atMost: limit)) }
            return try await body(connection)
        } catch let failure as ConnectionFailure {
            // The idle connections probably lead to the same server, and would fail too.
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

    private func open(_ connection: HTTPConnection, by dialer: any Dialer, until deadline: LeaseClock.Instant)
        async throws
    {
        do {
            try await connection.open(cluster.address, by: dialer, until: deadline)
        } catch let failure as ConnectionFailure {
            // Behind a load balancer or a proxy, a refusal has many forms. A timeout is none of them.
            if platform.clock.now < deadline { closeWatches() }
            throw failure
        }
    }

    private func closeWatches() {
        for watch in state.withLock({ $0.watches }) where watch.isOpen { watch.close() }
    }

    /// Opens a new connection if the last idle one has ended beside a watch. This shows at once whether the server is
    /// stopping; with a long lease, the next request may be minutes away. Only a request makes another check due, or a
    /// server that ends unused connections would get new ones without end.
    private func checkServer(afterLosing lost: HTTPConnection) {
        let isDue = state.withLock { state in
            let idle = state.idle.map(\.connection)
            guard !state.watches.isEmpty, idle.contains(where: { $0 === lost }) else { return false }
            return idle.contains(where: \.hasSent) && !idle.contains(where: \.isOpen)
        }
        guard isDue else { return }
        platform.tasks.start { [self, tls = lost.tls] in
            try? await withConnection(tls: tls, .normal, until: nil) { _ in }
        }
    }

    private func makeConnection(_ tls: ServerTLS?) -> HTTPConnection {
        HTTPConnection(tls: tls, on: platform, timers: timers) { [weak self] in self?.checkServer(afterLosing: $0) }
    }

    private func deadline(atMost limit: LeaseClock.Instant?) -> LeaseClock.Instant {
        let usual = platform.clock.now.advanced(by: cluster.configuration.requestTimeout)
        return min(usual, limit ?? usual)
    }

    /// Takes an idle connection, or makes a new one. A new one is not open yet, and comes with the dialer that opens
    /// it.
    private func checkOut(_ tls: ServerTLS?, _ priority: Priority) throws -> (HTTPConnection, (any Dialer)?) {
        try state.withLock { state in
            guard !state.isClosed else { throw LockError.closed(store: cluster.configuration.label) }
            if state.dialer == nil || state.dialer?.tls != tls {
                state.dialer = (tls, try cluster.makeDialer(tls: tls, on: platform))
            }
            // A watch occupies its connection for long. If it took the last idle one, a hand-over would have to wait
            // for the TCP and TLS handshakes.
            let reserved = priority == .watch ? 1 : 0
            let idle = state.idle.count > reserved ? state.idle.removeLast().connection : nil
            let connection = idle ?? makeConnection(tls)
            state.busy.append(connection)
            if priority == .watch { state.watches.append(connection) }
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
            if state.requests < Self.maximumRequests {
                state.requests += 1
                turn.open(true)
            } else if priority == .urgent || priority == .continued {
                state.urgent.append(turn)
            } else {
                // Drops the requests that have given up. While urgent ones take all turns, nothing else removes them.
                while state.normal.first?.current == false { state.normal.removeFirst() }
                state.normal.append(turn)
            }
        }
        await turn.wait(until: deadline, on: platform.clock)
        // The first value of a latch wins, so a turn that arrives at the deadline is either used or passed on.
        turn.open(false)
        guard turn.current != true else { return }
        try Task.checkCancellation()
        throw NoTurn()
    }

    /// Gives the turn of a finished request to the next one that still waits, or frees it.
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
