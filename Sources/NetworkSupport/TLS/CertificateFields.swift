import SwiftASN1

/// The fields of an X.509 certificate (RFC 5280, section 4.1) that NIOSSL does not expose, parsed with swift-asn1.
///
/// The parser must not refuse a certificate that OpenSSL and BoringSSL accept. They allow some encodings that DER
/// forbids, so the bytes are read as BER.
struct CertificateFields: Sendable {
    /// RSA with MD2, MD4 and MD5; then RSA (twice), DSA and ECDSA with SHA-1.
    private static let weakSignatures: Set<ASN1ObjectIdentifier> = [
        "1.2.840.113549.1.1.2", "1.2.840.113549.1.1.3", "1.2.840.113549.1.1.4",
        "1.2.840.113549.1.1.5", "1.3.14.3.2.29", "1.2.840.10040.4.3", "1.2.840.10045.4.1",
    ]

    let isVersion1: Bool
    let hasWeakSignature: Bool
    /// Whether subject and issuer are the same, byte for byte.
    let hasIdenticalNames: Bool
    /// The size of an RSA key, or 0 if it is unreadable; `nil` for other keys.
    let rsaBits: Int?
    let keyAlgorithm: CertificateAlgorithm
    let signatureAlgorithm: CertificateAlgorithm
    let extensions: CertificateExtensions

    init?(_ bytes: [UInt8]) {
        guard let certificate = try? BER.parse(bytes), let body = certificate[0] else { return nil }
        // The untagged fields: serial number, signature algorithm, issuer, validity, subject and key.
        let required = body.children.filter { $0.tag == nil }
        guard required.count == 6 else { return nil }
        isVersion1 = (body[tag: 0]?[0]?.limit ?? 0) == 0
        hasWeakSignature = required[1][0]?.objectIdentifier.map(Self.weakSignatures.contains) ?? false
        hasIdenticalNames = required[2].encodedBytes == required[4].encodedBytes
        rsaBits = Self.rsaBits(of: required[5])
        keyAlgorithm = CertificateAlgorithm(required[5][0])
        signatureAlgorithm = CertificateAlgorithm(required[1])
        extensions = CertificateExtensions(body[tag: 3]?[0]?.children ?? [])
    }

    private static func rsaBits(of key: ASN1Node) -> Int? {
        guard key[0]?[0]?.objectIdentifier == .AlgorithmIdentifier.rsaEncryption else { return nil }
        guard let node = key[1], let numbers = try? BER.parse(ASN1BitString(berEncoded: node).bytes) else { return 0 }
        guard let modulus = numbers[0]?.bytes?.drop(while: { $0 == 0 }), let first = modulus.first else { return 0 }
        return modulus.count * 8 - first.leadingZeroBitCount
    }
}
