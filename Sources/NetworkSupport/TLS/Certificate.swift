import DistributedLocks
import NIOSSL

/// A certificate that both BoringSSL and swift-asn1 have read.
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

    /// Whether BoringSSL takes it for a root. The link between two keys of one CA is self-issued too.
    var isRoot: Bool { isSelfIssued && extensions.permits(.keyCertSign) && !extensions.namesOtherKey }

    /// The form in which BoringSSL gets an anchor. It never reports one that has trust settings and is no root.
    var asAnchor: NIOSSLCertificate? {
        isRoot ? original : try? NIOSSLCertificate(bytes: original.toDERBytes(), format: .der)
    }

    /// A short name for messages.
    var name: String {
        let parts = original.subjectName
        let part = parts.last { $0.type == .commonName } ?? parts.last
        let scalars = (part?.value ?? "").unicodeScalars.prefix(64)
        return String(String.UnicodeScalarView(scalars.map { (0x20...0x7E).contains($0.value) ? $0 : "?" }))
    }

    /// Compares names only, ignoring case and extra spaces. It says nothing about the signature.
    func namesAsIssuer(_ other: Certificate) -> Bool {
        original.issuerName.elementsEqual(other.original.subjectName) {
            $0.type == $1.type && Self.words($0.value) == Self.words($1.value)
        }
    }

    private static func words(_ text: String) -> [Substring] { text.lowercased().split(whereSeparator: \.isWhitespace) }
}
