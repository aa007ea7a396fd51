import SystemCLibrary

/// The name of a lock: 1 to 1,024 bytes, compared byte by byte; usually UTF-8 text.
///
/// Names that look alike may differ: `String` compares by Unicode equivalence, servers compare bytes.
public struct LockName: Hashable, Sendable, CustomStringConvertible {
    /// The longest name, in bytes.
    public static let maximumLength = 1_024

    /// The name as text. Bytes that are not UTF-8 are replaced (U+FFFD), so that different names may have the same
    /// text.
    public let text: String
    /// The bytes of a name that is not UTF-8.
    private let foreignBytes: [UInt8]?

    /// Checks a name.
    ///
    /// - Throws: ``LockError/invalid(_:)`` when it is empty or too long.
    public init(_ text: String) throws(LockError) {
        try Self.check(length: text.utf8.count)
        self.text = text
        foreignBytes = nil
    }

    /// Checks a name that may be in any encoding.
    ///
    /// - Throws: ``LockError/invalid(_:)`` when it is empty or too long.
    public init(bytes: some Collection<UInt8>) throws(LockError) {
        try Self.check(length: bytes.count)
        text = String(decoding: bytes, as: UTF8.self)
        // Bytes that are not UTF-8 have been replaced.
        foreignBytes = text.utf8.elementsEqual(bytes) ? nil : Array(bytes)
    }

    /// The bytes of the name: those of the text, if it is UTF-8.
    public var bytes: [UInt8] { foreignBytes ?? Array(text.utf8) }

    /// Whether the bytes are UTF-8, so that the text is the whole name.
    public var isText: Bool { foreignBytes == nil }

    /// The name as text.
    public var description: String { text }

    /// Byte-wise equality.
    public static func == (lhs: LockName, rhs: LockName) -> Bool {
        if let bytes = lhs.foreignBytes { return bytes == rhs.foreignBytes }
        guard rhs.isText, lhs.text.utf8.count == rhs.text.utf8.count else { return false }
        var (left, right) = (lhs.text, rhs.text)
        return left.withUTF8 { left in
            right.withUTF8 { right in
                guard let start = left.baseAddress, let other = right.baseAddress else { return true }
                return memcmp(start, other, left.count) == 0
            }
        }
    }

    /// Hashes the bytes.
    public func hash(into hasher: inout Hasher) {
        let isHashed: Void? = text.utf8.withContiguousStorageIfAvailable {
            hasher.combine(bytes: UnsafeRawBufferPointer($0))
        }
        if isHashed == nil {
            Array(text.utf8).withUnsafeBytes { hasher.combine(bytes: $0) }
        }
        hasher.combine(UInt8(0xFF))
    }

    private static func check(length: Int) throws(LockError) {
        guard length > 0 else { throw .invalid("the name of a lock must not be empty") }
        guard length <= maximumLength else {
            throw .invalid("the name of a lock has \(length) bytes; at most \(maximumLength) are allowed")
        }
    }
}

extension LockName: Comparable {
    /// Byte-wise order.
    public static func < (lhs: LockName, rhs: LockName) -> Bool {
        guard lhs.isText, rhs.isText else { return lhs.bytes.lexicographicallyPrecedes(rhs.bytes) }
        return lhs.text.utf8.lexicographicallyPrecedes(rhs.text.utf8)
    }
}
