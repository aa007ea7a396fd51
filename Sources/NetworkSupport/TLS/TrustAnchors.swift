import DistributedLocks
import NIOSSL

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// The certificates of a CA file at one moment. As in Go, each of them is a trust anchor.
///
/// BoringSSL ends a chain only at a certificate that is self-signed or has trust settings. NIOSSL does not offer its
/// flag for partial chains.
struct TrustAnchors: Equatable, Sendable {
    let certificates: [NIOSSLCertificate]
    /// The usable certificates of a file without a CA, which are pinned. NIOSSL can replace the verification of
    /// BoringSSL, but has no safe way to add to it.
    let leaves: [NIOSSLCertificate]
    private let intermediates: [NIOSSLCertificate]

    init(_ certificates: [NIOSSLCertificate], at now: UnixTime) {
        self.certificates = certificates
        // BoringSSL checks neither the dates, nor the usage, nor the CA flag of such an anchor.
        let usable = certificates.filter { !$0.isSelfIssued && $0.isUsable(at: now) }
        leaves = certificates.contains(where: \.mayIssue) ? [] : usable
        intermediates = usable.filter(\.isCA)
    }

    /// The certificates for BoringSSL. Those of servers are left out, since it would let them issue others.
    func makeTrustRoots() throws(LockError) -> NIOSSLTrustRoots {
        let issuers = certificates.filter(\.mayIssue)
        do {
            let trusted = try intermediates.flatMap(Self.addingTrustSettings)
            return .certificates(trusted + issuers.filter { !intermediates.contains($0) })
        } catch {
            throw .invalid("cannot prepare TLS: \(error)")
        }
    }

    /// Does what `openssl x509 -addtrust serverAuth` does.
    private static func addingTrustSettings(to certificate: NIOSSLCertificate) throws -> [NIOSSLCertificate] {
        // A sequence with the sequence of trusted uses.
        let settings = [0x30, 12, 0x30, 10] + NIOSSLCertificate.serverUse
        let data = Data(try certificate.toDERBytes() + settings)
        let lines = data.base64EncodedString(options: .lineLength64Characters).withoutUnseenEnds
        let text = "-----BEGIN TRUSTED CERTIFICATE-----\n\(lines)\n-----END TRUSTED CERTIFICATE-----\n"
        // Only this function reads the settings, and only those of a first certificate.
        return try NIOSSLCertificate.fromPEMBytes(Array(text.utf8))
    }
}
