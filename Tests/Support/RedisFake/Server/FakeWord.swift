extension [UInt8] {
    /// The UTF-8 of a text.
    init(word text: String) { self = Array(text.utf8) }

    /// The text; bytes that are no UTF-8 are replaced.
    var wordText: String { String(decoding: self, as: UTF8.self) }

    /// The name of a command or an option as servers compare it: without the difference of large and small ASCII
    /// letters.
    var keyword: String { String(decoding: map { 65...90 ~= $0 ? $0 | 32 : $0 }, as: UTF8.self) }

    /// The number, written as a server accepts it; `nil` for anything else.
    var wordNumber: Int64? {
        guard let number = Int64(wordText), "\(number)" == wordText else { return nil }
        return number
    }
}
