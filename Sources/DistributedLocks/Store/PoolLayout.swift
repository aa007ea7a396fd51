/// The locks that a resource pool consists of. The names and the label are a stored format.
///
/// | lock | mode | purpose |
/// |---|---|---|
/// | `NAME:pool:RESOURCE` | exclusive | keeps two holders from having one resource, whatever their lists |
/// | `NAME:pool` | exclusive | the queue; its holder is the first waiter |
/// | `NAME` | shared | an ``Entry`` for each holder, so that one status shows who has which resource |
struct PoolLayout: Sendable {
    /// The label of a claim on `NAME`: `dlock-pool TOKEN RESOURCE`, then a comma and the holder's label if it has one.
    struct Entry: Hashable, Sendable {
        let resource: String
        /// The token of the resource's lock, without an offset.
        let token: FencingToken
        let label: String?
    }

    /// The longest resource, in bytes. An entry with it fits into the label of every store.
    static let longestResource = 128
    private static let suffix = Array(":pool".utf8)

    let name: LockName

    var queue: LockName {
        get throws(LockError) { try LockName(bytes: name.bytes + Self.suffix) }
    }

    func lock(of resource: String) throws(LockError) -> LockName {
        try LockName(bytes: name.bytes + Self.suffix + ":\(resource)".utf8)
    }
}

extension PoolLayout.Entry {
    private static let word = "dlock-pool "

    /// Reads the label of a holder; `nil` if it is no entry.
    init?(of holder: Holder) {
        guard let text = holder.label?.utf8, text.starts(with: Self.word.utf8) else { return nil }
        let parts = text.dropFirst(Self.word.utf8.count).split(separator: UInt8(ascii: ","), maxSplits: 1)
        let words = parts.first?.split(separator: UInt8(ascii: " "), maxSplits: 1) ?? []
        guard words.count == 2, let token = UInt64(Substring(words[0])) else { return nil }
        self.init(
            resource: String(Substring(words[1])),
            token: FencingToken(rawValue: token),
            label: parts.dropFirst().first.map { String(Substring($0)) }
        )
    }

    /// The label. The holder's own label is cut to fit `limit` bytes.
    func text(limit: Int) -> String {
        var text = "\(Self.word)\(token) \(resource)" + (label.map { ",\($0)" } ?? "")
        while text.utf8.count > limit { text.unicodeScalars.removeLast() }
        return text
    }
}

extension Holder {
    /// The holder with its own label, if it has that of a pool's entry.
    var withoutPoolEntry: Holder {
        guard let entry = PoolLayout.Entry(of: self) else { return self }
        var holder = self
        holder.label = entry.label
        return holder
    }
}
