extension LockMode {
    /// The mode in one word, for what is stored or passed on: `x`, `s`, or `p` and the number of permits.
    package var word: String {
        switch self {
        case .exclusive: "x"
        case .shared: "s"
        case .permit(let limit): "p\(limit)"
        }
    }

    /// Reads a word; `nil` if it is no mode.
    package init?(word: some StringProtocol) {
        switch word.utf8.first {
        case UInt8(ascii: "x") where word.utf8.count == 1: self = .exclusive
        case UInt8(ascii: "s") where word.utf8.count == 1: self = .shared
        case UInt8(ascii: "p"):
            guard let limit = Int(word.dropFirst()), limit > 0 else { return nil }
            self = .permit(of: limit)
        default: return nil
        }
    }
}
