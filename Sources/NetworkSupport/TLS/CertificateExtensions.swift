import SwiftASN1

/// The X.509 extensions of a certificate (RFC 5280, section 4.2), each parsed when it is asked for.
///
/// An absent usage extension permits every usage. One that is unreadable, or appears twice, permits none.
struct CertificateExtensions: Sendable {
    /// The known extensions, by object identifier. As in OpenSSL, all but the two key identifiers may be critical.
    enum Kind: String {
        case subjectKey = "2.5.29.14"
        case authorityKey = "2.5.29.35"
        case keyUsage = "2.5.29.15"
        case alternativeNames = "2.5.29.17"
        case basicConstraints = "2.5.29.19"
        case nameConstraints = "2.5.29.30"
        case revocationLists = "2.5.29.31"
        case policies = "2.5.29.32"
        case policyMappings = "2.5.29.33"
        case policyConstraints = "2.5.29.36"
        case extendedKeyUsage = "2.5.29.37"
        case inhibitAnyPolicy = "2.5.29.54"
        case addressBlocks = "1.3.6.1.5.5.7.1.7"
        case autonomousSystems = "1.3.6.1.5.5.7.1.8"
        case noOCSPCheck = "1.3.6.1.5.5.7.48.1.5"
        case netscapeType = "2.16.840.1.113730.1.1"
    }

    /// Bit numbers in the key usage.
    enum KeyUsage: Int {
        case digitalSignature = 0
        case keyEncipherment = 2
        case keyAgreement = 4
        case keyCertSign = 5
    }

    /// Bit numbers in the Netscape certificate type, a forerunner of the extended key usage.
    enum NetscapeType: Int {
        case server = 1
        case authority = 5
    }

    /// The tags of `dNSName` and `iPAddress` in a `GeneralName`.
    private enum NameTag {
        static let host: UInt = 2
        static let address: UInt = 7
    }

    private var values: [Kind: ArraySlice<UInt8>] = [:]
    /// The extensions that are marked critical; `nil` stands for any unknown one.
    private(set) var critical: Set<Kind?> = []

    init(_ nodes: [ASN1Node]) {
        for node in nodes {
            let kind = node[0]?.objectIdentifier.flatMap { Kind(rawValue: $0.description) }
            if node[1]?.isTrue == true { critical.insert(kind) }
            guard let kind else { continue }
            // A duplicate gets an empty value, which cannot be parsed.
            values[kind] = has(kind) ? [] : node.children.last?.bytes ?? []
        }
    }

    func has(_ kind: Kind) -> Bool { values[kind] != nil }

    /// The parsed value of an extension; `nil` if the extension is absent or unreadable.
    subscript(kind: Kind) -> ASN1Node? { values[kind].flatMap { try? BER.parse($0) } }

    /// The elements of a value that is a sequence.
    func elements(of kind: Kind) -> [ASN1Node] { self[kind]?.children ?? [] }

    func permits(_ usage: KeyUsage) -> Bool { !has(.keyUsage) || self[.keyUsage]?.hasBit(usage.rawValue) == true }

    func permits(_ type: NetscapeType) -> Bool {
        !has(.netscapeType) || self[.netscapeType]?.hasBit(type.rawValue) == true
    }

    func permits(anyOf purposes: Set<ASN1ObjectIdentifier>) -> Bool {
        guard has(.extendedKeyUsage) else { return true }
        return !purposes.isDisjoint(with: elements(of: .extendedKeyUsage).compactMap(\.objectIdentifier))
    }

    /// Whether the key identifiers say that the certificate was signed by another key than its own.
    var namesOtherKey: Bool {
        guard let own = self[.subjectKey]?.bytes, let signer = self[.authorityKey]?[tag: 0]?.bytes else { return false }
        return own != signer
    }

    var hasCAFlag: Bool { elements(of: .basicConstraints).first?.isTrue ?? false }

    /// How many CAs may be below this one; `nil` for any number.
    var pathLength: Int? { elements(of: .basicConstraints).first { $0.identifier == .integer }?.limit }

    /// The subject alternative names: the hosts and addresses for which the certificate was issued.
    var alternativeNames: [ServerIdentity.AlternativeName] {
        elements(of: .alternativeNames).map { name in
            switch (name.tag, name.bytes) {
            case (NameTag.host, let bytes?): .name(String(decoding: bytes, as: UTF8.self))
            case (NameTag.address, let bytes?): .address(Array(bytes))
            default: .other
            }
        }
    }

    /// Whether an IP address is among the subject alternative names.
    var namesAddresses: Bool { elements(of: .alternativeNames).contains { $0.tag == NameTag.address } }

    /// Whether the name constraints permit or exclude IP addresses.
    var constrainsAddresses: Bool {
        let subtrees = elements(of: .nameConstraints).flatMap(\.children)
        return subtrees.contains { $0[0]?.tag == NameTag.address }
    }
}
