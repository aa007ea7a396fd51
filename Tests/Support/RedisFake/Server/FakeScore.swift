/// The scores of sorted sets as texts.
enum FakeScore {
    /// As servers write a score.
    static func text(_ score: Double) -> String {
        if score.isInfinite { return score < 0 ? "-inf" : "inf" }
        if score == score.rounded(), abs(score) < 0x1p52 { return String(Int64(score)) }
        return "\(score)"
    }

    /// Reads a score; `nil` if it is not a number.
    static func number(_ word: [UInt8]) -> Double? {
        switch word.keyword {
        case "inf", "+inf": return .infinity
        case "-inf": return -.infinity
        default:
            guard let first = word.first, first != UInt8(ascii: " "), let number = Double(word.wordText), !number.isNaN
            else { return nil }
            return number
        }
    }
}
