import SwiftASN1

extension ASN1Node {
    /// The elements of a sequence or an explicit tag; none for a primitive value.
    var children: [ASN1Node] {
        guard case .constructed(let children) = content else { return [] }
        return Array(children)
    }

    /// The contents of a primitive value.
    var bytes: ArraySlice<UInt8>? {
        guard case .primitive(let bytes) = content else { return nil }
        return bytes
    }

    /// The number of a context-specific tag.
    var tag: UInt? { identifier.tagClass == .contextSpecific ? identifier.tagNumber : nil }

    /// Also `nil` for an identifier with a UUID, which is too large for swift-asn1.
    var objectIdentifier: ASN1ObjectIdentifier? { try? ASN1ObjectIdentifier(berEncoded: self) }

    /// The type is checked first, since swift-asn1 uses reflection for its error, which is slow.
    var isTrue: Bool { identifier == .boolean && (try? Bool(berEncoded: self)) == true }

    /// An integer with any tag, as a limit; 0, the strictest, if it is negative or unreadable.
    var limit: Int {
        guard bytes != nil, let value = try? Int(derEncoded: self, withIdentifier: identifier) else { return 0 }
        return max(value, 0)
    }

    subscript(index: Int) -> ASN1Node? { children.dropFirst(index).first }

    subscript(tag tag: UInt) -> ASN1Node? { children.first { $0.tag == tag } }

    /// Whether one of the first eight bits of a bit string is set. `ASN1BitString` refuses padding that OpenSSL ignores.
    func hasBit(_ number: Int) -> Bool {
        guard identifier == .bitString, var bytes, let padding = bytes.popFirst() else { return false }
        guard let first = bytes.first, number < bytes.count * 8 - Int(padding) else { return false }
        return first & (0x80 >> number) != 0
    }
}
