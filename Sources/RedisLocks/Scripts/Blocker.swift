import DistributedLocks

/// What is in the way of a claim.
struct Blocker: Hashable, Sendable {
    /// Whether the holders will hand the lock over. Another program does not, and neither does a holder that has left
    /// the end to the server.
    let handsOver: Bool
    /// After how long a look is worthwhile, since a lease ends then if it is not renewed; `nil` if no lease does.
    let remaining: Duration?
    /// The holders.
    var holders: [Holder] = []

    /// Reads a part of a reply; `nil` if it makes no sense.
    init?(_ fields: ArraySlice<RESPValue>) {
        let fields = Array(fields)
        guard fields.count >= 2, let hands = fields[0].number, case .integer(let remaining) = fields[1] else {
            return nil
        }
        handsOver = hands == 1
        self.remaining = remaining >= 0 ? .milliseconds(remaining) : nil
        if fields.count > 2, let kind = fields[2].text {
            holders = LockValue.holders(kind: kind, texts: fields[3...].compactMap(\.text))
        }
    }
}
