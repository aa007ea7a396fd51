// Invisible characters at the ends of a text: line ends, blanks, byte order marks and the like. Editors, web pages and
// `echo` add them, and they are hardly ever intended.

extension StringProtocol {
    /// The text without the invisible characters at its ends.
    package var withoutUnseenEnds: String {
        var signs = Substring(self).unicodeScalars
        while let last = signs.last, last.isUnseen { signs.removeLast() }
        return String(signs.drop(while: \.isUnseen))
    }

    /// The last invisible character at the end of the text, or else the first at its beginning, in words: `a line end`;
    /// `nil` if there is none.
    package var unseenSign: String? {
        let signs = Substring(self).unicodeScalars
        return [signs.last, signs.first].compactMap(\.self).first(where: \.isUnseen).map { sign in
            switch sign {
            case "\n", "\r": "a line break"
            case " ": "a blank"
            case "\t": "a tab"
            case "\u{FEFF}": "a byte order mark"
            default: "an invisible character (U+\(String(sign.value, radix: 16, uppercase: true)))"
            }
        }
    }
}

extension BidirectionalCollection<UInt8> {
    /// A secret without what editors and shells add: a byte order mark at the beginning, and line ends at the end. Blanks
    /// can be part of it.
    package var withoutMarkAndLineEnds: SubSequence {
        let mark = "\u{FEFF}".utf8
        var meant = starts(with: mark) ? dropFirst(mark.count) : self[...]
        while let last = meant.last, last == UInt8(ascii: "\n") || last == UInt8(ascii: "\r") { _ = meant.popLast() }
        return meant
    }
}

extension Unicode.Scalar {
    fileprivate var isUnseen: Bool {
        if properties.isWhitespace { return true }
        return switch properties.generalCategory {
        case .control, .format: true
        default: false
        }
    }
}
