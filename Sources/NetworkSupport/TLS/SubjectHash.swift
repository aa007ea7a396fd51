#if Fingerprints
    import Crypto
#endif

/// Predicts the file name under which BoringSSL searches a folder for a CA, as `openssl x509 -subject_hash` prints it.
///
/// The purpose is to avoid parsing whole certificates, so this reads just enough DER, and handles only usual subjects.
/// For others, such as those with double spaces, it gives no name or one that no folder has. That is safe:
/// ``HashedFolder`` then finds no match, and the whole CA bundle is loaded.
enum SubjectHash {
    /// The byte offsets of one DER value.
    private struct Element {
        let tagIndex: Int
        let content: Range<Int>
    }

    /// A usual subject ends within so many bytes.
    private static let searchedLength = 600
    private static let versionTag: UInt8 = 0xA0
    private static let utf8StringTag: UInt8 = 0x0C

    static func of(_ block: PEMBlock) -> String? {
        guard let subject = subject(of: block) else { return nil }
        return canonicalForm(of: subject, block).flatMap(hash)
    }

    private static func subject(of block: PEMBlock) -> Range<Int>? {
        guard let certificate = element(0, in: 0..<searchedLength, block) else { return nil }
        guard let body = element(0, in: certificate.content, block)?.content else { return nil }
        // The subject follows the optional version, the serial number, signature algorithm, issuer and validity.
        return element(block[body.lowerBound] == versionTag ? 5 : 4, in: body, block)?.content
    }

    /// Turns each value into a UTF8String whose ASCII letters are in lower case.
    private static func canonicalForm(of subject: Range<Int>, _ block: PEMBlock) -> [UInt8]? {
        let start = subject.lowerBound
        var result = subject.map { block[$0] }
        var rest = subject
        while let part = takeElement(from: &rest, block) {
            guard let attribute = element(0, in: part.content, block) else { return nil }
            guard let value = element(1, in: attribute.content, block) else { return nil }
            result[value.tagIndex - start] = utf8StringTag
            for index in value.content where isUpperCase(result[index - start]) {
                result[index - start] |= 0x20
            }
        }
        return result
    }

    private static func isUpperCase(_ byte: UInt8) -> Bool { byte >= UInt8(ascii: "A") && byte <= UInt8(ascii: "Z") }

    private static func element(_ number: Int, in range: Range<Int>, _ block: PEMBlock) -> Element? {
        var rest = range
        for _ in 0..<number { _ = takeElement(from: &rest, block) }
        return takeElement(from: &rest, block)
    }

    /// Removes the first DER value from `rest`. Content that would reach past the end of `rest` is cut off there.
    private static func takeElement(from rest: inout Range<Int>, _ block: PEMBlock) -> Element? {
        guard let tagIndex = rest.popFirst(), let lengthIndex = rest.popFirst() else { return nil }
        var length = Int(block[lengthIndex])
        guard length <= 0x82 else { return nil }
        if length >= 0x80 {
            let digitCount = length - 0x80
            length = rest.prefix(digitCount).reduce(0) { $0 << 8 | Int(block[$1]) }
            rest = rest.dropFirst(digitCount)
        }
        let content = rest.prefix(length)
        rest = rest.dropFirst(length)
        return Element(tagIndex: tagIndex, content: content)
    }

    /// The first four bytes of the SHA-1 digest, as a little-endian number in hex; `nil` without swift-crypto.
    private static func hash(_ subject: [UInt8]) -> String? {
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
