/// The label of a claim that goes next: `[LABEL,]dlock-next`.
///
/// The mark is at the end, so that earlier versions still read the label of a sequence or a pool.
enum NextLabel {
    private static let word = "dlock-next"
    private static let suffix = ",\(word)"

    /// The number of bytes that the mark adds.
    static let length = suffix.utf8.count

    /// Adds the mark, and cuts the label to make room for it. One that is too long anyway stays, to be refused.
    static func text(_ label: String?, limit: Int) -> String {
        guard let label else { return word }
        guard label.utf8.count <= limit else { return label }
        return label.cut(to: limit - length) + suffix
    }

    /// Keeps the end of a label from being read as the mark, at the same length.
    static func escaping(_ label: String) -> String {
        label.hasSuffix(suffix) ? label.dropLast(word.count) + "dlock_next" : label
    }

    /// Moves the mark from the label to ``Holder/goesNext``.
    static func decode(_ holder: Holder) -> Holder {
        guard let label = holder.label else { return holder }
        var decoded = holder
        if label == word {
            decoded.label = nil
        } else if label.utf8.suffix(length).elementsEqual(suffix.utf8) {
            decoded.label = String(decoding: label.utf8.dropLast(length), as: UTF8.self)
        } else {
            return holder
        }
        decoded.goesNext = true
        return decoded
    }
}

extension Holder {
    /// The holder without the parts of its label that a ``NextLabel``, a ``SequenceLabel`` and a ``HoldMark`` have
    /// added.
    var decoded: Holder { HoldMark.decode(NextLabel.decode(self).withSequence) }
}
