import NetworkTestSupport

/// What goes wrong with an ensemble, and with what clients ask of it.
enum ZooKeeperTrouble: String, SimulatedTrouble {
    /// Servers are stopped, frozen, cut off from each other, and leaders change.
    case servers
    /// Replicas are late.
    case lags
    /// Single requests get lost, or what is answered to them.
    case requests
    /// Handshakes get lost, or what is answered to them.
    case handshakes
    /// An operator deletes nodes, with a notice or without.
    case operators
    /// Sessions end before their time.
    case expiries
    /// Empty containers vanish.
    case reaping
    /// Clients of another kind take part.
    case foreigners

    var rarity: Int {
        switch self {
        case .lags, .requests, .operators, .foreigners: 1
        case .reaping, .expiries: 2
        case .handshakes, .servers: 3
        }
    }
}
