/// A pattern for keys and channels, in which `*` stands for any bytes.
struct FakePattern {
    private let pattern: [UInt8]

    init(_ pattern: [UInt8]) { self.pattern = pattern }

    /// Whether it matches all of the bytes.
    func matches(_ bytes: [UInt8]) -> Bool { Self.matches(pattern[...], bytes[...]) }

    private static func matches(_ pattern: ArraySlice<UInt8>, _ bytes: ArraySlice<UInt8>) -> Bool {
        var (pattern, bytes) = (pattern, bytes)
        while let first = pattern.popFirst() {
            if first == UInt8(ascii: "*") {
                return (bytes.startIndex...bytes.endIndex).contains { matches(pattern, bytes[$0...]) }
            }
            guard bytes.popFirst() == first else { return false }
        }
        return bytes.isEmpty
    }
}
