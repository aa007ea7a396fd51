/// Identifies one attempt to hold one lock: 128 random bits, fresh for every acquire.
///
/// A store compares it on renewal and release, so that no client can release or renew the claim of another, and a
/// request whose reply was lost can be retried or undone without harm.
///
/// If a task requests a lock inside the body of another one, the upper half is the lower half of the other claim's
/// owner. So the status of the locks shows which holder waits for another lock. The last 16 bits can then have a
/// fixed value, which says that the holder cannot go on without that lock.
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
    init(from source: RandomSource, inside outer: OwnerID?, blocksOuter: Bool = false) {
        let random = OwnerID(from: source)
        var low = random.low
        if blocksOuter {
            low = low & ~Self.markBits | Self.blockingMark
        } else if random.blocksOuter {
            low ^= 1
        }
        self.init(high: outer?.low ?? random.high, low: low)
    }

    /// A stored format. One bit would not do, since clients up to 0.7 draw all bits at random.
    private static let blockingMark: UInt64 = 0xB10C
    private static let markBits: UInt64 = 0xFFFF

    /// Whether the claim around this request stays held until the request is granted: its holder awaits the request,
    /// which has no timeout. Only a cycle of such requests is certainly a deadlock.
    var blocksOuter: Bool { low & Self.markBits == Self.blockingMark }

    /// Whether the claim was made inside the body of `outer`.
    package func isInside(_ outer: OwnerID) -> Bool { high == outer.low }

    /// Reads the text of ``description``; `nil` for any other text.
    public init?(_ text: some StringProtocol) { self.init(digits: text.utf8) }

    /// The same, but specialized. A store reads one ID for each holder and waiter of a status.
    package init?(_ text: Substring) { self.init(digits: text.utf8) }

    private init?(digits: some Sequence<UInt8>) {
        var digits = digits.makeIterator()
        guard let high = Self.number(from: &digits), let low = Self.number(from: &digits), digits.next() == nil else {
            return nil
        }
        self.init(high: high, low: low)
    }

    /// Hashes one word: the bits are random.
    @inlinable public func hash(into hasher: inout Hasher) { hasher.combine(high &+ high &+ low) }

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
        text.storeBytes(of: Self.digits(high >> 32), toByteOffset: 0, as: UInt64.self)
        text.storeBytes(of: Self.digits(high), toByteOffset: 8, as: UInt64.self)
        text.storeBytes(of: Self.digits(low >> 32), toByteOffset: 16, as: UInt64.self)
        text.storeBytes(of: Self.digits(low), toByteOffset: 24, as: UInt64.self)
    }

    /// The eight digits of the lower 32 bits, in memory order: each group of four bits is spread to a byte of its own.
    private static func digits(_ bits: UInt64) -> UInt64 {
        var bytes = (bits << 16 & 0x0000_FFFF_0000_0000) | (bits & 0xFFFF)
        bytes = (bytes << 8 | bytes) & 0x00FF_00FF_00FF_00FF
        bytes = (bytes << 4 | bytes) & 0x0F0F_0F0F_0F0F_0F0F
        let letters = (bytes + 0x0606_0606_0606_0606) >> 4 & 0x0101_0101_0101_0101
        return (bytes + 0x3030_3030_3030_3030 + letters * UInt64(UInt8(ascii: "a") - UInt8(ascii: "9") - 1)).bigEndian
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
