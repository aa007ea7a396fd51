import SystemCLibrary

/// The PEM text of one certificate in the system's CA bundle, with cheap access to single bytes of its DER form.
///
/// ``HashedFolder`` uses this to compare the bundle with other files without parsing whole certificates. No trust comes
/// from these bytes: BoringSSL reads the trusted files itself.
struct PEMBlock {
    private static let header = Array("-----BEGIN CERTIFICATE-----\n".utf8)
    private static let footer = Array("-----END CERTIFICATE-----\n".utf8)
    private static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)
    /// The value of each base64 character, by its byte.
    private static let digits = (UInt8.min...UInt8.max).map { alphabet.firstIndex(of: $0) ?? 0 }
    private static let lineLength = 64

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

    /// The bytes up to the first dash. This uses `memchr`, since `prefix(while:)` takes over a million instructions for
    /// a usual bundle.
    private static func beforeDash(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        let count = bytes.withUnsafeBytes { buffer in
            guard let start = buffer.baseAddress else { return 0 }
            guard let dash = memchr(start, Int32(UInt8(ascii: "-")), buffer.count) else { return buffer.count }
            return UnsafeRawPointer(dash) - start
        }
        return bytes.prefix(count)
    }

    /// Decodes one byte of the certificate's DER form; 0 past its end. The result is wrong unless the lines have the
    /// usual 64 characters.
    subscript(index: Int) -> UInt8 {
        let (number, skippedBits) = (index * 8).quotientAndRemainder(dividingBy: 6)
        let bits = digit(number) << 6 | digit(number + 1)
        return UInt8(truncatingIfNeeded: bits &>> (4 - skippedBits))
    }

    private func digit(_ number: Int) -> Int {
        let lineEnds = number / Self.lineLength
        let position = base64.startIndex + number + lineEnds
        return position < base64.endIndex ? Self.digits[Int(base64[position])] : 0
    }
}
