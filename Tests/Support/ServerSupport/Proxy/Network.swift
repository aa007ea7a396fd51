package enum NetworkDirection: Sendable, CaseIterable {
    /// From the client to the server.
    case requests
    /// From the server to the client.
    case replies
}

/// What a ``FaultProxy`` can do without knowing the protocol; see there.
protocol Network: Sendable {
    var address: String { get }
    var connectionCount: Int { get }
    var acceptedCount: Int { get }

    func stall(_ directions: NetworkDirection...)
    func flow()
    func delay(_ direction: NetworkDirection, by time: Duration)
    func cut()
    func refuse()
    func accept() throws
}

extension FaultProxy: Network {}

extension Network {
    /// Ends all connections, and refuses new ones until ``accept()``.
    func beginOutage() {
        refuse()
        cut()
    }
}
