import NetworkTestSupport
import TestSupport

/// What goes wrong with Redis servers, and with what clients ask of them.
enum RedisTrouble: String, SimulatedTrouble {
    /// Servers are restarted, and have their data.
    case restarts
    /// Servers are restarted, and have lost their data.
    case losses
    /// A replica takes over.
    case failovers
    /// Replicas are late.
    case lags
    /// Servers do nothing for a while, or refuse commands.
    case refusals
    /// Single requests get lost, or what is answered to them.
    case requests
    /// Scripts are forgotten, and connections ended by an operator.
    case maintenance
    /// An operator deletes keys, and users take locks from their holders.
    case operators
    /// Keys are evicted.
    case evictions
    /// Clients of another kind take part.
    case foreigners
    /// The servers' wall clocks are set back.
    case clocks

    var rarity: Int {
        switch self {
        case .lags, .requests, .maintenance, .foreigners: 1
        case .operators, .evictions, .refusals, .clocks: 2
        case .restarts: 3
        case .losses, .failovers: 5
        }
    }
}
