/// Splits input into lines of a bounded length.
struct LineSplitter {
    enum Line: Equatable {
        case complete([UInt8])
        /// Reported once, as soon as the limit is passed. The rest of the line is dropped.
        case tooLong
    }

    private let limit: Int
    /// `nil` within a line that is too long.
    private var partial: [UInt8]? = []

    init(limit: Int = ServeLimits.lineBytes) {
        self.limit = limit
    }

    mutating func split(_ bytes: ArraySlice<UInt8>) -> [Line] {
        var lines: [Line] = []
        for piece in bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) {
            partial?.append(contentsOf: piece)
            if let count = partial?.count, count > limit {
                lines.append(.tooLong)
                partial = nil
            }
            guard piece.endIndex < bytes.endIndex else { break }
            if let partial { lines.append(.complete(partial)) }
            partial = []
        }
        return lines
    }
}
