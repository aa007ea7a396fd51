#if Fingerprints
    import Crypto
#endif

/// Predicts the name under which BoringSSL looks for a CA in a folder, as `openssl x509 -subject_hash` prints it.
///
/// Parsing whole certificates is the cost to avoid, so this knows only usual subjects. For others, such as those with
/// double spaces, it predicts no name or one that no folder has.
enum SubjectHash {
    /// A value in DER, whose end may be cut off.
    private struct Element {
        let tagIndex: Int
        let content: ArraySlice<UInt8>
    }

    /// A usual subject ends within so many bytes.
    private static let searchedLength = 600
    private static let versionTag: UInt8 = 0xA0
    private static let utf8StringTag: UInt8 = 0x0C

    static func of(_ block: PEMBlock) -> String? {
        subject(in: block.firstBytes(searchedLength)).flatMap(canonicalForm).flatMap(hash)
    }

    private static func subject(in bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        guard let certificate = element(0, of: bytes) else { return nil }
        guard let body = element(0, of: certificate.content)?.content else { return nil }
        // It follows the optional version, the serial number, signature algorithm, issuer and validity.
        return element(body.first == versionTag ? 5 : 4, of: body)?.content
    }

    /// Turns each value into a UTF8String whose ASCII letters are in lower case.
    private static func canonicalForm(of subject: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        var result = subject
        var rest = subject
        while let part = takeElement(from: &rest) {
            guard let attribute = element(0, of: part.content) else { return nil }
            guard let value = element(1, of: attribute.content) else { return nil }
            result[value.tagIndex] = utf8StringTag
            for index in value.content.indices where isUpperCase(subject[index]) {
                result[index] |= 0x20
            }
        }
        return result
    }

    private static func isUpperCase(_ byte: UInt8) -> Bool { byte >= UInt8(ascii: "A") && byte <= UInt8(ascii: "Z") }

    private static func element(_ number: Int, of bytes: ArraySlice<UInt8>) -> Element? {
        var rest = bytes
        for _ in 0..<number { _ = takeElement(from: &rest) }
        return takeElement(from: &rest)
    }

    private static func takeElement(from rest: inout ArraySlice<UInt8>) -> Element? {
        let start = rest.startIndex
        guard rest.popFirst() != nil, let first = rest.popFirst(), first <= 0x82 else { return nil }
        var length = Int(first)
        if first >= 0x80 {
            let digitCount = Int(first - 0x80)
            length = rest.prefix(digitCount).reduce(0) { $0 << 8 | Int($1) }
            rest = rest.dropFirst(digitCount)
        }
        let content = rest.prefix(length)
        rest = rest.dropFirst(length)
        return Element(tagIndex: start, content: content)
    }

    private static func hash(_ subject: ArraySlice<UInt8>) -> String? {
        #if Fingerprints
            var hash = Insecure.SHA1()
            subject.withUnsafeBytes { hash.update(bufferPointer: $0) }
            let number = hash.finalize().withUnsafeBytes { $0.loadUnaligned(as: UInt32.self) }
            let digits = String(UInt32(littleEndian: number), radix: 16)
            return String(repeating: "0", count: 8 - digits.utf8.count) + digits
        #else
            return nil
        #endif
    }
}
