/// Takes decisions and pieces out of the bytes of a case.
///
/// Decisions come from the end, so that the beginning is what a server, a file or a person would have sent.
struct Input {
    private(set) var bytes: ArraySlice<UInt8>

    init(_ bytes: [UInt8]) {
        self.bytes = bytes[...]
    }

    /// A decision; 0 at the end.
    mutating func choice() -> UInt8 { bytes.popLast() ?? 0 }

    /// A number; 0 in the place of bytes that do not exist.
    mutating func number<Number: FixedWidthInteger>(_ type: Number.Type = Number.self) -> Number {
        var number: Number = 0
        for _ in 0..<Number.bitWidth / 8 {
            number = (Number.bitWidth > 8 ? number << 8 : 0) | Number(truncatingIfNeeded: choice())
        }
        return number
    }

    /// The rest, in parts that a byte separates.
    func parts(separator: UInt8 = 0, atMost limit: Int) -> [[UInt8]] {
        bytes.split(separator: separator, maxSplits: limit - 1, omittingEmptySubsequences: false).map(Array.init)
    }

    /// The rest as text; what is not UTF-8 in it is replaced.
    var text: String { String(decoding: bytes, as: UTF8.self) }

    /// The rest in portions of sizes that follow from a seed: 1 to 16 bytes, or all of the same size.
    func portions(_ seed: UInt8) -> [ArraySlice<UInt8>] {
        var portions: [ArraySlice<UInt8>] = []
        var (rest, state) = (bytes, UInt32(seed))
        while !rest.isEmpty {
            state = state &* 1_664_525 &+ 1_013_904_223
            let size = seed < 8 ? Int(seed) + 1 : Int(state >> 28) + 1
            portions.append(rest.prefix(size))
            rest = rest.dropFirst(size)
        }
        return portions
    }
}
