import SystemCLibrary

/// The text of one certificate in a bundle. It only serves to compare files: BoringSSL reads what is trusted.
struct PEMBlock {
    private static let header = Array("-----BEGIN CERTIFICATE-----\n".utf8)
    private static let footer = Array("-----END CERTIFICATE-----\n".utf8)
    private static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)
    private static let digits = (UInt8.min...UInt8.max).map { alphabet.firstIndex(of: $0) }

    let text: String
    private let base64: ArraySlice<UInt8>

    /// Splits a bundle; `nil` if it has anything but plain certificates and empty lines.
    static func all(in bundle: [UInt8]) -> [PEMBlock]? {
        var blocks: [PEMBlock] = []
        var rest = bundle[...]
        while !rest.isEmpty {
            guard rest.starts(with: header) else { return nil }
            let base64 = beforeDash(rest.dropFirst(header.count))
            guard rest[base64.endIndex...].starts(with: footer) else { return nil }
            let end = base64.endIndex + footer.count
            blocks.append(PEMBlock(text: String(decoding: rest[..<end], as: UTF8.self), base64: base64))
            rest = rest[end...].drop { $0 == UInt8(ascii: "\n") }
        }
        return blocks
    }

    /// `prefix(while:)` takes over a million instructions for a usual bundle.
    private static func beforeDash(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        let count = bytes.withUnsafeBytes { buffer in
            guard let start = buffer.baseAddress else { return 0 }
            guard let dash = memchr(start, Int32(UInt8(ascii: "-")), buffer.count) else { return buffer.count }
            return UnsafeRawPointer(dash) - start
        }
        return bytes.prefix(count)
    }

    /// The start of the certificate in DER.
    func firstBytes(_ count: Int) -> ArraySlice<UInt8> {
        let digits = Self.digits
        var bytes = [UInt8](repeating: 0, count: count)
        var length = 0
        var bits = 0
        var bitCount = 0
        for character in base64 {
            guard let digit = digits[Int(character)] else { continue }
            bits = bits << 6 | digit
            bitCount += 6
            guard bitCount >= 8 else { continue }
            bitCount -= 8
            bytes[length] = UInt8(truncatingIfNeeded: bits &>> bitCount)
            length += 1
            if length == count { break }
        }
        return bytes[..<length]
    }
}
