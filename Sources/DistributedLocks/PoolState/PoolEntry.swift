/// The label of a claim that shows a held resource: `dlock-pool [+]TOKEN RESOURCE[,LABEL]`.
struct PoolEntry: Hashable, Sendable {
    let resource: ResourceName
    /// The token of the resource's lock, without an offset.
    let token: FencingToken
    let label: String?
    /// Whether the holder makes an offer if it yields. 0.2.0 makes none; it reads the plus as a part of the number.
    var makesOffers = true
}

extension PoolEntry {
    private static let word = "dlock-pool "

    /// Reads the label of a holder; `nil` if it is no entry.
    init?(of holder: Holder) {
        guard let text = holder.label?.utf8, text.starts(with: Self.word.utf8) else { return nil }
        let parts = text.dropFirst(Self.word.utf8.count).split(separator: UInt8(ascii: ","), maxSplits: 1)
        let words = parts.first?.split(separator: UInt8(ascii: " "), maxSplits: 1) ?? []
        guard words.count == 2, let token = UInt64(Substring(words[0])) else { return nil }
        self.init(
            resource: ResourceName(words[1]),
            token: FencingToken(rawValue: token),
            label: parts.dropFirst().first.map { String(Substring($0)) },
            makesOffers: words[0].first == UInt8(ascii: "+")
        )
    }

    /// The label. The holder's own label is cut to fit `limit` bytes.
    func text(limit: Int) -> String {
        ("\(Self.word)\(makesOffers ? "+" : "")\(token) \(resource.text)" + (label.map { ",\($0)" } ?? "")).cut(
            to: limit
        )
    }

    /// The latest entry of each resource. That of a crashed holder may outlast its resource's lease.
    static func latest(in status: LockStatus) -> [ResourceName: (entry: PoolEntry, owner: OwnerID?)] {
        let entries = status.holders.compactMap { holder in holder.poolEntry.map { ($0.resource, ($0, holder.owner)) } }
        return Dictionary(entries) { $0.0.token > $1.0.token ? $0 : $1 }
    }
}

extension LockStatus.Participant {
    var poolEntry: PoolEntry? { mode == .shared ? PoolEntry(of: holder) : nil }
}
