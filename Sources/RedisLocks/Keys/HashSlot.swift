/// The part of a cluster's key space that a key belongs to
/// (https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/#key-distribution-model).
enum HashSlot {
    /// All slots.
    static let all = 0..<16_384

    /// The slot of a key: CRC-16/XMODEM of its hash tag, or of all of it.
    static func of(_ key: some RandomAccessCollection<UInt8>) -> Int {
        var crc: UInt16 = 0
        for byte in tag(of: key) ?? key[...] {
            // Eight steps of the division by x^16 + x^12 + x^5 + 1 at once.
            var quotient = crc >> 8 ^ UInt16(byte)
            quotient ^= quotient >> 4
            crc = crc << 8 ^ quotient << 12 ^ quotient << 5 ^ quotient
        }
        return Int(crc) % all.count
    }

    /// The part of a key between its first `{` and the next `}`; `nil` if there is none, or if it is empty.
    static func tag<Bytes: RandomAccessCollection<UInt8>>(of key: Bytes) -> Bytes.SubSequence? {
        guard let open = key.firstIndex(of: UInt8(ascii: "{")) else { return nil }
        let start = key.index(after: open)
        guard let close = key[start...].firstIndex(of: UInt8(ascii: "}")), close != start else { return nil }
        return key[start..<close]
    }
}
