/// The label of a claim with a sequence number: `dlock-sequence NUMBER[ DIGEST][,LABEL]`.
struct SequenceLabel: Hashable, Sendable {
    let number: UInt64
    /// On the other locks of a group: the digest of the name that the number belongs to.
    let digest: UInt64?
    let label: String?
}

extension SequenceLabel {
    private static let word = "dlock-sequence "

    init?(of holder: Holder) {
        guard let text = holder.label?.utf8, text.starts(with: Self.word.utf8) else { return nil }
        let parts = text.dropFirst(Self.word.utf8.count).split(separator: UInt8(ascii: ","), maxSplits: 1)
        let words = parts.first?.split(separator: UInt8(ascii: " ")).map(Substring.init) ?? []
        let digest = words.count == 2 ? UInt64(words[1], radix: 16) : nil
        guard words.count == 1 || digest != nil, let number = UInt64(words[0]) else { return nil }
        self.init(number: number, digest: digest, label: parts.dropFirst().first.map { String(Substring($0)) })
    }

    /// The ``digest`` on the lock `lock`, for a number that belongs to `name`.
    static func digest(of name: LockName, on lock: LockName) -> UInt64? { lock == name ? nil : name.bytes.digest }

    /// The holder's own label is cut to fit `limit` bytes.
    func text(limit: Int) -> String {
        let digest = digest.map { " " + String($0, radix: 16) } ?? ""
        return "\(Self.word)\(number)\(digest)\(label.map { ",\($0)" } ?? "")".cut(to: limit)
    }
}

extension Holder {
    /// The holder with its number and its own label, if it has a ``SequenceLabel``.
    var withSequence: Holder {
        guard sequence == nil, let stored = SequenceLabel(of: self) else { return self }
        var holder = self
        (holder.sequence, holder.label) = (stored.number, stored.label)
        return holder
    }
}
