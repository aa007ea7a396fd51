import DistributedLocks
import NIOSSL

/// An X.509 certificate, as NIOSSL's object together with the fields that NIOSSL does not expose.
///
/// A value exists only if both BoringSSL and swift-asn1 could parse the certificate. Nothing here checks a signature:
/// BoringSSL does that.
struct Certificate: Equatable, Sendable {
    let original: NIOSSLCertificate
    let fields: CertificateFields

    init?(_ original: NIOSSLCertificate) {
        guard let bytes = try? original.toDERBytes(), let fields = CertificateFields(bytes) else { return nil }
        self.original = original
        self.fields = fields
    }

    static func == (left: Self, right: Self) -> Bool { left.original == right.original }

    var extensions: CertificateExtensions { fields.extensions }
    var validFrom: UnixTime { UnixTime(microseconds: Int64(original.notValidBefore) * 1_000_000) }
    var validUntil: UnixTime { UnixTime(microseconds: Int64(original.notValidAfter) * 1_000_000) }
    var isSelfIssued: Bool { namesAsIssuer(self) }

    /// Whether BoringSSL treats this certificate as a root. Being self-issued is not enough: when a CA changes its key,
    /// the certificate in which one key signs the other is self-issued too.
    var isRoot: Bool { isSelfIssued && extensions.permits(.keyCertSign) && !extensions.namesOtherKey }

    /// This certificate for BoringSSL's trust store. Unless it is a root, a round trip through DER strips the trust
    /// settings of a `TRUSTED CERTIFICATE`. With them, swift-nio-ssl before 2.38.1 would never report the anchor.
    var asAnchor: NIOSSLCertificate? {
        isRoot ? original : try? NIOSSLCertificate(bytes: original.toDERBytes(), format: .der)
    }

    /// Whether BoringSSL may never report this anchor, because ``isRoot`` may be wrong about it. BoringSSL compares
    /// names more strictly, and also compares the issuer and serial number in an authority key identifier.
    var mayGoUnreported: Bool {
        isRoot && (!fields.hasIdenticalNames || extensions.elements(of: .authorityKey).contains { $0.tag != 0 })
    }

    /// The common name, or else the subject's last attribute, as at most 64 printable ASCII characters for messages.
    var name: String {
        let parts = original.subjectName
        let part = parts.last { $0.type == .commonName } ?? parts.last
        let scalars = (part?.value ?? "").unicodeScalars.prefix(64)
        return String(String.UnicodeScalarView(scalars.map { (0x20...0x7E).contains($0.value) ? $0 : "?" }))
    }

    /// Whether this certificate's issuer name is the subject of `other`, ignoring case and extra spaces. A match says
    /// nothing about the signature.
    func namesAsIssuer(_ other: Certificate) -> Bool {
        original.issuerName.elementsEqual(other.original.subjectName) {
            $0.type == $1.type && Self.words($0.value) == Self.words($1.value)
        }
    }

    /// Like ``namesAsIssuer(_:)``, but ignores the order of the attributes too, since BoringSSL sorts those of a
    /// multi-valued part of a name. The result is true for each pair that BoringSSL links in a chain.
    func mayBeIssued(by other: Certificate) -> Bool {
        Self.attributes(of: original.issuerName) == Self.attributes(of: other.original.subjectName)
    }

    private static func attributes(of name: [SSLCertificateName]) -> Set<SSLCertificateName> {
        Set(name.map { SSLCertificateName(words($0.value).joined(separator: " "), $0.type) })
    }

    private static func words(_ text: String) -> [Substring] { text.lowercased().split(whereSeparator: \.isWhitespace) }
}
