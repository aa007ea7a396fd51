/// The mark of a `dlock hold` in a holder's own label: `dlock-hold OFFSET[,LABEL]`.
///
/// The pid of a hold is that of its script, but every process that inherits the descriptor keeps the lock. The mark
/// tells an operator so. It comes first, since a pool cuts the end of a label.
package struct HoldMark: Hashable, Sendable {
    /// The offset of the byte that the hold has locked in its file. `/proc` shows it for each copy of the descriptor.
    package let offset: UInt64

    package init(offset: UInt64) {
        self.offset = offset
    }

    /// What an operator has to know about a hold, to follow "that is".
    package var explanation: String {
        """
        a 'dlock hold', whose script may have exited; to find its processes, run on its host: \
        grep -lsw \(offset) /proc/*/fdinfo/*
        """
    }
}

extension HoldMark {
    private static let word = "dlock-hold "

    /// Adds the mark, and cuts the label to make room for it. One that is too long anyway stays, to be refused.
    func marking(_ label: String?, limit: Int) -> String {
        let mark = "\(Self.word)\(offset)"
        guard let label else { return mark }
        guard label.utf8.count <= limit else { return label }
        return "\(mark),\(label)".cut(to: limit)
    }

    /// Moves the mark from the label to `Holder.holdMark`.
    static func decode(_ holder: Holder) -> Holder {
        guard holder.holdMark == nil, let text = holder.label?.utf8, text.starts(with: word.utf8) else { return holder }
        let parts = text.dropFirst(word.utf8.count).split(separator: UInt8(ascii: ","), maxSplits: 1)
        guard let number = parts.first, let offset = UInt64(Substring(number)) else { return holder }
        var decoded = holder
        decoded.holdMark = HoldMark(offset: offset)
        decoded.label = parts.dropFirst().first.map { String(Substring($0)) }
        return decoded
    }
}

extension Holder {
    /// The holder as a store keeps it: with its ``HoldMark`` in the label.
    func storingHoldMark(limit: Int) -> Holder {
        guard let holdMark else { return self }
        var stored = self
        stored.label = holdMark.marking(label, limit: limit)
        stored.holdMark = nil
        return stored
    }
}
