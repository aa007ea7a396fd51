import DistributedLocks
import SwiftASN1

/// What makes one certificate unfit for its place in a chain, whoever has issued it.
///
/// The extension of ``Certificate`` below finds the flaws. Its rules follow `openssl verify -purpose sslserver
/// -auth_level 2`; docs/internals/certificates.md lists the differences.
enum CertificateFlaw: Hashable, Sendable, CustomStringConvertible {
    case expired(UnixTime)
    case notYetValid(UnixTime)
    /// Carries the name of the extension that rules out servers.
    case notForServers(String)
    case notCA
    case notCAForServers
    case unknownCriticalExtension
    case weakKey(bits: Int)
    case weakSignature
    /// Carries the name of the algorithm.
    case unsupportedKey(String)
    /// Carries the name of the algorithm.
    case unsupportedSignature(String)

    /// The rest of a sentence about the certificate, and the remedy.
    var description: String {
        switch self {
        case .expired(let time): "is not valid now: it expired at \(time); renew it"
        case .notYetValid(let time):
            "is not valid now: it becomes valid at \(time); are the clocks of both machines right?"
        case .notForServers(let name): "is not a server certificate (\(name)); issue another one"
        case .notCA: "may not issue certificates; a CA needs CA:TRUE, and keyCertSign if it has a key usage"
        case .notCAForServers: "may not issue server certificates (extended key usage); use another CA"
        case .unknownCriticalExtension: "has an unsupported critical extension; issue it without"
        case .weakKey(let bits): "has an RSA key of only \(bits) bits; give it one of at least 2048"
        case .weakSignature: "is signed with SHA-1 or an older hash; issue it again with SHA-256"
        case .unsupportedKey(let name):
            """
            has a key of the type \(name), which the TLS library does not support; use a CA with an RSA, P-256, P-384, \
            P-521 or Ed25519 key
            """
        case .unsupportedSignature(let name):
            """
            is signed with \(name), which the TLS library does not support; issue it again with SHA-256, and for \
            RSA-PSS with a salt of 32 bytes
            """
        }
    }
}

extension Certificate {
    enum Role {
        case server
        case issuer
    }

    private static let serverAuth: ASN1ObjectIdentifier = "1.3.6.1.5.5.7.3.1"
    /// The extended key usages that allow a server: `serverAuth`, `anyExtendedKeyUsage` as in Go, and the two for
    /// server-gated cryptography as in OpenSSL.
    private static let serverPurposes: Set<ASN1ObjectIdentifier> = [
        serverAuth, "2.5.29.37.0", "2.16.840.1.113730.4.1", "1.3.6.1.4.1.311.10.3.3",
    ]
    private static let unknownToBoringSSL: Set<CertificateExtensions.Kind?> = [
        .revocationLists, .addressBlocks, .autonomousSystems, .noOCSPCheck, .netscapeType,
    ]
    /// OpenSSL rounds the strength of a key, so its security level 2 begins a little below 2048 bits.
    private static let minimumRSABits = 1_963

    /// The first flaw by the rules that apply to every certificate, even a trust anchor.
    func flaw(as role: Role, at now: UnixTime) -> CertificateFlaw? {
        if let flaw = flawOfDates(at: now) { return flaw }
        if !extensions.critical.isDisjoint(with: [nil, .subjectKey, .authorityKey]) {
            return .unknownCriticalExtension
        }
        if let bits = fields.rsaBits, bits < Self.minimumRSABits { return .weakKey(bits: bits) }
        return role == .server ? flawOfServer : flawOfIssuer
    }

    /// The first flaw by the stricter rules for a certificate that is not itself a trust anchor.
    func flawBelowAnchor(as role: Role) -> CertificateFlaw? {
        if role == .issuer, !extensions.hasCAFlag { return .notCA }
        if !extensions.critical.isDisjoint(with: Self.unknownToBoringSSL) { return .unknownCriticalExtension }
        guard extensions.permits(anyOf: [Self.serverAuth]) else {
            return role == .server ? .notForServers("extended key usage") : .notCAForServers
        }
        return fields.hasWeakSignature ? .weakSignature : nil
    }

    func flawOfDates(at now: UnixTime) -> CertificateFlaw? {
        if validUntil < now { return .expired(validUntil) }
        return now < validFrom ? .notYetValid(validFrom) : nil
    }

    private var flawOfServer: CertificateFlaw? {
        guard extensions.permits(anyOf: Self.serverPurposes) else { return .notForServers("extended key usage") }
        let usages: [CertificateExtensions.KeyUsage] = [.digitalSignature, .keyEncipherment, .keyAgreement]
        guard usages.contains(where: extensions.permits) else { return .notForServers("key usage") }
        return extensions.permits(.server) ? nil : .notForServers("Netscape certificate type")
    }

    private var flawOfIssuer: CertificateFlaw? {
        guard isCA else { return .notCA }
        return extensions.permits(anyOf: Self.serverPurposes) ? nil : .notCAForServers
    }

    private var isCA: Bool {
        guard extensions.permits(.keyCertSign) else { return false }
        if extensions.has(.basicConstraints) { return extensions.hasCAFlag }
        // The older ways to mark a CA, which OpenSSL accepts of an anchor.
        if extensions.has(.keyUsage) { return true }
        if extensions.has(.netscapeType) { return extensions.permits(.authority) }
        return fields.isVersion1 && isSelfIssued
    }
}
