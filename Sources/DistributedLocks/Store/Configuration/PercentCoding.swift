/// Bytes as two hexadecimal digits after a percent sign, as in URLs.
package enum PercentCoding {
    /// The decoded `text`; `nil` for a wrong percent code, bytes that are no UTF-8, and a zero byte, which no file
    /// name, host or variable can contain.
    package static func decode(_ text: some StringProtocol) -> String? {
        guard let bytes = decodeBytes(text), !bytes.contains(0) else { return nil }
        return String(validating: bytes, as: UTF8.self)
    }

    /// The decoded bytes of `text`; `nil` if a percent sign is not followed by two digits.
    static func decodeBytes(_ text: some StringProtocol) -> [UInt8]? {
        var bytes: [UInt8] = []
        var rest = text.utf8.makeIterator()
        while let byte = rest.next() {
            guard byte == UInt8(ascii: "%") else {
                bytes.append(byte)
                continue
            }
            guard let high = rest.next().flatMap(digit), let low = rest.next().flatMap(digit) else { return nil }
            bytes.append(high << 4 | low)
        }
        return bytes
    }

    /// Encodes `text`, except letters, digits, `-._~` and the characters of `also`.
    package static func encode(_ text: String, also: String = "") -> String {
        encode(text.utf8, also: also)
    }

    /// Encodes `bytes`, except letters, digits, `-._~` and the characters of `also`.
    static func encode(_ bytes: some Collection<UInt8>, also: String = "") -> String {
        var encoded: [UInt8] = []
        for byte in bytes {
            if isUnreserved(byte) || also.utf8.contains(byte) {
                encoded.append(byte)
            } else {
                encoded.append(UInt8(ascii: "%"))
                encoded.append(hex: byte, uppercase: true)
            }
        }
        return String(decoding: encoded, as: UTF8.self)
    }

    private static func digit(_ byte: UInt8) -> UInt8? {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): byte - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): byte - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): byte - UInt8(ascii: "A") + 10
        default: nil
        }
    }

    private static func isUnreserved(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "."), UInt8(ascii: "_"),
            UInt8(ascii: "~"):
            true
        default: false
        }
    }
}
