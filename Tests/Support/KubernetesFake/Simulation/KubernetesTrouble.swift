import NetworkTestSupport

/// What goes wrong with API servers, and with what clients ask of them.
enum KubernetesTrouble: String, SimulatedTrouble {
    /// A controller changes the metadata of Leases.
    case conflicts
    /// Writes or their replies are lost.
    case lostWrites
    /// Writes are carried out after their timeout.
    case lateWrites
    /// A webhook delays all writes.
    case slowWrites
    case staleWatches
    case silentWatches
    case expiredWatches
    /// Servers answer with 401, 403, 429 or 503 for a while.
    case refusals
    /// A server restarts. It then stalls, or answers with 403 until it has read the Roles.
    case restarts
    /// The clocks of the servers differ and jump, within the margin.
    case skew
    case deletions
    /// etcd is restored from a backup.
    case restores
    /// Users take locks from their holders.
    case operators
    /// Candidates of client-go take part.
    case foreigners

    var rarity: Int {
        switch self {
        case .conflicts, .lostWrites, .lateWrites, .expiredWatches, .skew: 1
        case .staleWatches, .silentWatches, .foreigners: 2
        case .slowWrites, .refusals, .restarts, .deletions: 3
        case .restores, .operators: 6
        }
    }
}
