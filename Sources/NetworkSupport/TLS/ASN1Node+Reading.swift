import SwiftASN1

// Accessors for the ASN.1 tree of a certificate. The bytes come from an untrusted server, so no accessor throws or
// traps: a node of an unexpected shape gives nil, false, 0 or no children.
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

    /// `nil` for another type, and for an identifier with a UUID as a component, which is too large for swift-asn1.
    var objectIdentifier: ASN1ObjectIdentifier? { try? ASN1ObjectIdentifier(berEncoded: self) }

    /// Whether this is the boolean true. The type is checked first, since swift-asn1's errors use slow reflection.
    var isTrue: Bool { identifier == .boolean && (try? Bool(berEncoded: self)) == true }

    /// Reads an integer, whatever its tag, as a limit such as the path length of a CA. A negative or unreadable one
    /// gives 0, the strictest limit.
    var limit: Int {
        guard bytes != nil, let value = try? Int(derEncoded: self, withIdentifier: identifier) else { return 0 }
        return max(value, 0)
    }

    subscript(index: Int) -> ASN1Node? { children.dropFirst(index).first }

    subscript(tag tag: UInt) -> ASN1Node? { children.first { $0.tag == tag } }

    /// Whether bit `number`, from 0 to 7, of a bit string is set. This avoids `ASN1BitString`, which refuses padding
    /// that OpenSSL ignores.
    func hasBit(_ number: Int) -> Bool {
        guard identifier == .bitString, var bytes, let padding = bytes.popFirst() else { return false }
        guard let first = bytes.first, number < bytes.count * 8 - Int(padding) else { return false }
        return first & (0x80 >> number) != 0
    }
}
