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
        let begin = UnixTime(microseconds: Int64(certificate.notValidBefore) * 1_000_000)
        let end = UnixTime(microseconds: Int64(certificate.notValidAfter) * 1_000_000)
        self =
            if end < now {
                .expired(end)
            } else if now < begin {
                .notYetValid(begin)
            } else if !certificate.isForServers {
                .notForServers
            } else {
                certificate.subjectName == certificate.issuerName ? .selfSigned : .untrusted
            }
    }
}

extension NIOSSLCertificate {
    /// Whether the extended key usage, if there is any, names servers or everything.
    fileprivate var isForServers: Bool {
        guard let extensionID = NIOSSLObjectIdentifier("2.5.29.37"),
            let usage = _extensions.first(where: { $0.objectIdentifier == extensionID })
        else { return true }
        let bytes = Array(usage.data)
        return [Self.serverUse, Self.anyUse].contains { bytes.firstRange(of: $0) != nil }
    }

    /// 1.3.6.1.5.5.7.3.1 in DER.
    private static let serverUse: [UInt8] = [6, 8, 0x2B, 6, 1, 5, 5, 7, 3, 1]
    /// 2.5.29.37.0 in DER.
    private static let anyUse: [UInt8] = [6, 4, 0x55, 0x1D, 0x25, 0]
}

/// Says why a certificate was refused, which the TLS library does not say.
final class CertificateRefusalHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let encryption: NIOSSLClientHandler
    private let isPinned: Bool

    /// A handler to be right behind the one that encrypts.
    init(behind encryption: NIOSSLClientHandler, isPinned: Bool = false) {
        self.encryption = encryption
        self.isPinned = isPinned
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard error is NIOSSLError, "\(error)".contains("CERTIFICATE_VERIFY_FAILED"),
            let certificate = encryption.peerCertificate
        else { return context.fireErrorCaught(error) }
        if isPinned, let found = CertificateFingerprint(of: certificate) {
            return context.fireErrorCaught(CertificateRefusal.otherFingerprint(found))
        }
        context.fireErrorCaught(CertificateRefusal(certificate, now: WallClock.system.now))
    }
}
