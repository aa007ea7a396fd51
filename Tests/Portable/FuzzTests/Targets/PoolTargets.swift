@testable import DistributedLocks

extension FuzzTarget {
    /// The label of another client's claim in a pool.
    static let poolLabels = FuzzTarget(name: "pool-labels") { bytes in
        let holder = Holder(label: String(decoding: bytes.prefix(Holder.maximumLabelLength), as: UTF8.self))
        if let entry = PoolEntry(of: holder) {
            try require(PoolEntry(of: Holder(label: entry.text(limit: 8_192))) == entry, "an entry is read as written")
        }
        guard let ticket = PoolTicket(of: holder) else { return }
        try require(PoolTicket(of: Holder(label: ticket.text(limit: 8_192))) == ticket, "a ticket is read as written")
        let short = PoolTicket(of: Holder(label: ticket.text(limit: 256)))
        try require(short?.count == ticket.count && [nil, ticket.list].contains(short?.list), "a list is never cut")
    }
}
