/// The label of an *entry*: the shared claim on a pool's name by which a holder shows that it has a resource.
///
/// Waiters read the entries to find all free resources with one status. An entry excludes no other job; the resource's
/// own lock does that. The text is a stored format that other versions read: `dlock-pool +TOKEN RESOURCE[,LABEL]`.
/// Stored entries may lack the plus.
struct PoolEntry: Hashable, Sendable {
    let resource: ResourceName
    /// The fencing token of the resource's lock as the store has it, without the configured offset.
    let token: FencingToken
    /// The holder's own label.
    let label: String?
}

extension PoolEntry {
    private static let word = "dlock-pool "

    /// Parses the label of a holder; `nil` if it is not an entry.
    init?(of holder: Holder) {
        guard let text = holder.label?.utf8, text.starts(with: Self.word.utf8) else { return nil }
        let parts = text.dropFirst(Self.word.utf8.count).split(separator: UInt8(ascii: ","), maxSplits: 1)
        let words = parts.first?.split(separator: UInt8(ascii: " "), maxSplits: 1) ?? []
        guard words.count == 2, let token = UInt64(Substring(words[0])) else { return nil }
        self.init(
            resource: ResourceName(words[1]),
            token: FencingToken(rawValue: token),
            label: parts.dropFirst().first.map { String(Substring($0)) }
        )
    }

    /// The stored text. The holder's own label is truncated, so that the whole fits into `limit` bytes.
    func text(limit: Int) -> String {
        ("\(Self.word)+\(token) \(resource.text)" + (label.map { ",\($0)" } ?? "")).cut(to: limit)
    }

    /// The entry with the highest token for each resource. There can be several, since the entry of a crashed holder
    /// may outlast its lease on the resource.
    static func latest(in status: LockStatus) -> [ResourceName: (entry: PoolEntry, owner: OwnerID?)] {
        let entries = status.holders.compactMap { holder in holder.poolEntry.map { ($0.resource, ($0, holder.owner)) } }
        return Dictionary(entries) { $0.0.token > $1.0.token ? $0 : $1 }
    }
}

extension LockStatus.Participant {
    var poolEntry: PoolEntry? { mode == .shared ? PoolEntry(of: holder) : nil }
}
