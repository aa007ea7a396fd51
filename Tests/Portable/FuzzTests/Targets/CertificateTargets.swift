import DistributedLocks
import NIOSSL

@testable import NetworkSupport

extension FuzzTarget {
    /// The certificate of a server, in DER.
    static let certificates = FuzzTarget(name: "certificates") { bytes in
        guard let fields = CertificateFields(bytes) else { return }
        try require(fields.extensions.pathLength ?? 0 >= 0, "a path length is not negative")
        _ = fields.extensions.constrainsAddresses
        _ = CertificatePolicies.areMet(by: [fields, fields])
        for name in [fields.keyAlgorithm.unsupportedKey, fields.signatureAlgorithm.unsupportedSignature] {
            try require(name?.utf8.count ?? 0 <= 80, "the name of an algorithm is short")
        }

        guard let original = try? NIOSSLCertificate(bytes: bytes, format: .der) else { return }
        guard let certificate = Certificate(original) else { return }
        let now = certificate.validFrom
        // Unknown, and pinned.
        for trusted in [[], [original]] {
            let anchors = TrustAnchors(trusted, at: now)
            var verification = ChainVerification(of: certificate, for: .name("db.test"), anchors: anchors, at: now)
            do {
                try verification.fail(certificate)
            } catch {
                let text = "\(error) \(certificate.name)"
                try require(text.utf8.allSatisfy { $0 >= 0x20 }, "a refusal has no control characters")
                continue
            }
            try require(!trusted.isEmpty, "an unknown certificate is refused")
        }
    }
}
