import Foundation
import Glibc
import Synchronization

/// Stands between a client and servers, and does what networks do.
///
/// It understands requests and replies, so that a test can say exactly which of them gets lost. Connections with TLS
/// cannot pass. It accepts connections even if the server is down, and closes them at once. With several servers,
/// connections go to them in turn.
package final class FaultProxy<Wire: ProxiedProtocol>: Sendable {
    package typealias Direction = NetworkDirection

    struct State {
        var targets: [Int]
        var listener: Int32?
        var connections: [Int: ProxyConnection<Wire>] = [:]
        /// What new connections begin with.
        var stalled: Set<Direction> = []
        var delays: [Direction: Duration] = [:]
        var rules: [ProxyRule<Wire>] = []
        var requests = ProxyRecord<Wire.Request>()
        var replies = ProxyRecord<Wire.Reply>()
        var lastNumber = 0
        /// How many connections have been accepted, and can be cut, or were closed at once.
        var accepted = 0
    }

    /// The port for clients.
    package let port: Int
    let state: Mutex<State>

    /// Starts a proxy before the servers at these ports. It runs until ``end()``.
    package init(_ targets: [Int]) throws {
        port = try Descriptors.freePort()
        state = Mutex(State(targets: targets))
        try accept()
    }

    /// Runs a proxy as long as the body runs, however that ends.
    ///
    /// - Parameters:
    ///   - ports: The ports of the servers behind it: the first connection goes to the first one, and so on, round and
    ///     round.
    ///   - body: Gets the proxy.
    /// - Returns: What the body returns.
    /// - Throws: What the body throws, or if there is no port.
    package static func with<Value>(
        ports: [Int],
        _ body: (FaultProxy) async throws -> Value
    ) async throws -> Value {
        let proxy = try FaultProxy(ports)
        defer { proxy.end() }
        return try await body(proxy)
    }

    /// Runs a proxy before real servers as long as the body runs.
    package static func with<Value>(_ servers: any TestServer..., body: (FaultProxy) async throws -> Value) async throws
        -> Value
    {
        try await with(ports: servers.map { $0.port }, body)
    }

    /// Lets go of all that is held back, cuts all connections, and takes no more.
    package func end() {
        refuse()
        flow()
        for rule in state.withLock({ $0.rules }) { rule.letGo() }
        cut()
    }

    // MARK: Faults

    /// Holds all bytes back, in one direction or in both, on all connections.
    package func stall(_ directions: Direction...) {
        let directions = Set(directions.isEmpty ? Direction.allCases : directions)
        state.withLock { state in
            state.stalled.formUnion(directions)
            for connection in state.connections.values { connection.stall(directions) }
        }
    }

    /// The same for the present connections only, as when a gateway has forgotten them.
    package func stallPresentConnections() {
        state.withLock { state in
            for connection in state.connections.values { connection.stall(Set(Direction.allCases)) }
        }
    }

    /// Ends ``stall(_:)``: everything that was held back is delivered.
    package func flow() {
        state.withLock { state in
            state.stalled = []
            for connection in state.connections.values { connection.flow() }
        }
    }

    /// Cuts the clients off from all present connections, and leaves what is held back on its way: it is delivered with
    /// ``flow()``, and no reply to it gets through. Nothing is held back on new connections.
    package func abandon() {
        state.withLock { state in
            state.stalled = []
            for connection in state.connections.values { connection.abandon() }
        }
    }

    /// Each frame takes so much longer; they still come in order, one after the other.
    package func delay(_ direction: Direction, by time: Duration) {
        state.withLock { $0.delays[direction] = time }
    }

    /// Cuts all present connections.
    package func cut() {
        for connection in state.withLock({ Array($0.connections.values) }) { connection.cut() }
    }

    /// Cuts the present connections, but for those whose last request matches.
    package func cut(except isKept: (Wire.Request) -> Bool) {
        let connections = state.withLock { Array($0.connections.values) }
        for connection in connections where connection.lastRequest.map(isKept) != true { connection.cut() }
    }

    /// Refuses new connections, until ``accept()``.
    package func refuse() {
        state.withLock { state in
            // Wakes the thread that accepts, which closes it.
            if let listener = state.listener { shutdown(listener, Int32(SHUT_RDWR)) }
            state.listener = nil
        }
    }

    /// Accepts connections again after ``refuse()``.
    package func accept() throws {
        try state.withLock { state in
            guard state.listener == nil else { return }
            let listener = try Descriptors.listen(port)
            state.listener = listener
            Descriptors.acceptAll(listener) { [self] in adopt($0, from: listener) }
        }
    }

    /// Sends new connections to another server, as after a failover.
    package func redirect(to server: some TestServer) {
        let port = server.port
        state.withLock { $0.targets = [port] }
    }

    /// Says what happens to a certain request.
    ///
    /// - Parameters:
    ///   - nth: To which of the requests that match, from now on; the first one is 1.
    ///   - times: To how many, from that one on.
    ///   - action: What happens.
    ///   - matches: Which requests it is about. It is called on other threads.
    /// - Returns: The rule, to wait for what happens, and to let go of what it holds back.
    @discardableResult
    package func when(
        nth: Int = 1,
        times: Int = 1,
        _ action: ProxyRule<Wire>.Action,
        _ matches: @escaping @Sendable (Wire.Request) -> Bool
    ) -> ProxyRule<Wire> {
        let rule = ProxyRule<Wire>(action, nth..<nth + times, matches)
        state.withLock { $0.rules.append(rule) }
        return rule
    }

    // MARK: Looking

    /// The address for clients: host and port.
    package var address: String { "127.0.0.1:\(port)" }

    /// All requests that have come, also those that a rule swallowed or held back, since ``forget()``.
    package var requests: [Wire.Request] { state.withLock { $0.requests.recent } }

    /// All frames that have come from servers, also those that were held back or lost, since ``forget()``.
    package var replies: [Wire.Reply] { state.withLock { $0.replies.recent } }

    /// All frames that have ever come from servers.
    package var allReplies: [Wire.Reply] { state.withLock { $0.replies.all } }

    /// Starts counting anew.
    package func forget() {
        state.withLock { state in
            state.requests.forget()
            state.replies.forget()
        }
    }

    /// How many connections there are of which a client was cut off by ``abandon()``, and the server has not seen the
    /// end yet.
    package var abandonedCount: Int { state.withLock { $0.connections.values.count(where: \.isAbandoned) } }

    /// How many connections are open.
    package var connectionCount: Int { state.withLock { $0.connections.count } }

    /// How many connections have ever been accepted.
    package var acceptedCount: Int { state.withLock { $0.accepted } }
}
