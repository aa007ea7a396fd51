import DistributedLocks
import NIOCore
import NIOSSL

/// Why a server's certificate was refused.
enum CertificateRefusal: Error, Hashable, Sendable {
    /// The certificate has expired.
    case expired(UnixTime)
    /// The validity of the certificate has not begun.
    case notYetValid(UnixTime)
    /// The certificate was made for another use, such as for clients.
    case notForServers
    /// The certificate is self-signed.
    case selfSigned
    /// None of the authorities that are trusted has issued it, or the chain to one of them is broken.
    case untrusted
    /// The certificate is valid and trusted, but not for the expected server: it has these names.
    case otherServer(ServerIdentity, [ServerIdentity.AlternativeName])
    /// The certificate has this fingerprint, and not one of those that are trusted.
    case otherFingerprint(CertificateFingerprint)
}

extension CertificateRefusal: CustomStringConvertible {
    /// The problem, and the remedy.
    var description: String {
        switch self {
        case .expired(let time): "its certificate is not valid now: it expired at \(time); renew it"
        case .notYetValid(let time):
            "its certificate is not valid now: it becomes valid at \(time); are the clocks of both machines right?"
        case .notForServers: "its certificate is not a server certificate (extended key usage); issue another one"
        case .selfSigned:
            "its certificate is not trusted: it is self-signed; if that is right, name it (ca=…), or pin it (fingerprint=…)"
        case .untrusted:
            "its certificate is not trusted: no trusted CA has issued it; name yours (ca=…)"
        case .otherServer(let expected, let names): Self.describe(expected, names)
        case .otherFingerprint(let found):
            "its certificate has another fingerprint, \(found); if the provider has replaced it, update fingerprint=…"
        }
    }

    private static func describe(_ expected: ServerIdentity, _ names: [ServerIdentity.AlternativeName]) -> String {
        let shown = names.prefix(4).map { "\($0)" }.joined(separator: ", ") + (names.count > 4 ? ", …" : "")
        let found = names.isEmpty ? "nothing: it has no subject alternative names" : shown
        let remedy = expected.indicatedName == nil ? "address, name the host instead" : "name"
        return """
            its certificate is not for \(expected) but for \(found); issue one for this \(remedy), or say which name \
            to expect (server-name=…)
            """
    }
}

extension CertificateRefusal {
    /// Finds out why the TLS library has refused a certificate.
    init(_ certificate: NIOSSLCertificate, now: UnixTime) {
        self =
            if certificate.validUntil < now {
                .expired(certificate.validUntil)
            } else if now < certificate.validFrom {
                .notYetValid(certificate.validFrom)
            } else if !certificate.isForServers {
                .notForServers
            } else {
                certificate.isSelfIssued ? .selfSigned : .untrusted
            }
    }

    /// Refuses the certificate of another server.
    init?(_ certificate: NIOSSLCertificate, unlessFor identity: ServerIdentity) {
        let names = certificate.alternativeNames
        guard !names.contains(where: identity.matches) else { return nil }
        self = .otherServer(identity, names)
    }
}

/// Says why a certificate was refused, which the TLS library does not say.
final class CertificateRefusalHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let encryption: NIOSSLClientHandler
    private let isPinned: Bool
    /// The reason, if it was not the TLS library that refused the certificate.
    private let ownReason: (NIOSSLCertificate) -> CertificateRefusal?

    /// A handler to be right behind the one that encrypts.
    init(
        behind encryption: NIOSSLClientHandler,
        isPinned: Bool = false,
        ownReason: @escaping (NIOSSLCertificate) -> CertificateRefusal? = { _ in nil }
    ) {
        self.encryption = encryption
        self.isPinned = isPinned
        self.ownReason = ownReason
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard error is NIOSSLError, "\(error)".contains("CERTIFICATE_VERIFY_FAILED"),
            let certificate = encryption.peerCertificate
        else { return context.fireErrorCaught(error) }
        if isPinned, let found = CertificateFingerprint(of: certificate) {
            return context.fireErrorCaught(CertificateRefusal.otherFingerprint(found))
        }
        context.fireErrorCaught(ownReason(certificate) ?? CertificateRefusal(certificate, now: WallClock.system.now))
    }
}
