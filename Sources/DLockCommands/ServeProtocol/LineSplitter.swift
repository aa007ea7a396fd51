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

    /// Appends the lines that end in `bytes`.
    mutating func split(_ bytes: ArraySlice<UInt8>, into lines: inout [Line]) {
        bytes.withUnsafeBufferPointer { bytes in
            var rest = bytes[...]
            while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
                add(UnsafeBufferPointer(rebasing: rest[..<end]), reportingTo: &lines)
                if let partial { lines.append(.complete(partial)) }
                partial = []
                rest = rest[(end + 1)...]
            }
            add(UnsafeBufferPointer(rebasing: rest), reportingTo: &lines)
        }
    }

    private mutating func add(_ piece: UnsafeBufferPointer<UInt8>, reportingTo lines: inout [Line]) {
        partial?.append(contentsOf: piece)
        guard let count = partial?.count, count > limit else { return }
        lines.append(.tooLong)
        partial = nil
    }
}
