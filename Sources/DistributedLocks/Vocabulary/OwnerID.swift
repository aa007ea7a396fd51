/// Identifies one attempt to hold one lock: 128 random bits, fresh for every acquire.
///
/// A store compares it on renewal and release, so that no client can release or renew the claim of another, and a
/// request whose reply was lost can be repeated or undone without harm.
///
/// If a task asks for a lock inside the body of another one, the upper half is the lower half of the other claim's
/// owner. So the status of the locks shows which holder waits for another lock.
public struct OwnerID: Hashable, Sendable, CustomStringConvertible {
    /// The upper 64 bits.
    public let high: UInt64
    /// The lower 64 bits.
    public let low: UInt64

    /// Makes an identifier from its two halves.
    public init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    /// Draws a fresh identifier.
    public init(from source: RandomSource) {
        self.init(high: source.next(), low: source.next())
    }

    /// Draws an identifier for a claim inside the body of another one.
    init(from source: RandomSource, inside outer: OwnerID?) {
        let random = OwnerID(from: source)
        self.init(high: outer?.low ?? random.high, low: random.low)
    }

    /// Whether the claim was made inside the body of `outer`.
    func isInside(_ outer: OwnerID) -> Bool { high == outer.low }

    /// Reads the text of ``description``; `nil` for any other text.
    public init?(_ text: some StringProtocol) {
        var digits = text.utf8.makeIterator()
        guard let high = Self.number(from: &digits), let low = Self.number(from: &digits), digits.next() == nil else {
            return nil
        }
        self.init(high: high, low: low)
    }

    /// Thirty-two lower-case hexadecimal digits.
    public var description: String {
        String(unsafeUninitializedCapacity: Self.digitCount) { text in
            writeDigits(to: UnsafeMutableRawBufferPointer(text))
            return Self.digitCount
        }
    }

    package static let digitCount = 32

    /// Writes the ``description`` to the beginning of `text`.
    package func writeDigits(to text: UnsafeMutableRawBufferPointer) {
        for place in 0..<16 {
            let shift = UInt64(60 - 4 * place)
            text[place] = Self.digit(high >> shift & 0xF)
            text[16 + place] = Self.digit(low >> shift & 0xF)
        }
    }

    private static func digit(_ value: UInt64) -> UInt8 {
        UInt8(truncatingIfNeeded: value) + (value < 10 ? UInt8(ascii: "0") : UInt8(ascii: "a") - 10)
    }

    /// Reads sixteen digits.
    private static func number(from digits: inout some IteratorProtocol<UInt8>) -> UInt64? {
        var number: UInt64 = 0
        for _ in 0..<16 {
            switch digits.next() {
            case .some(let digit) where digit >= UInt8(ascii: "0") && digit <= UInt8(ascii: "9"):
                number = number << 4 | UInt64(digit - UInt8(ascii: "0"))
            case .some(let digit) where digit >= UInt8(ascii: "a") && digit <= UInt8(ascii: "f"):
                number = number << 4 | UInt64(digit - UInt8(ascii: "a") + 10)
            default: return nil
            }
        }
        return number
    }
}
