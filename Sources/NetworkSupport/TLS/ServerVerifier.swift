import DistributedLocks
import NIOCore
import NIOSSL

/// Verifies the server of one connection. Right behind the handler that encrypts, it says why a certificate was refused,
/// which the TLS library does not say.
final class ServerVerifier: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let options: ServerTLS
    private let identity: ServerIdentity
    private let anchors: TrustAnchors?
    private let clock: WallClock
    private weak var encryption: NIOSSLClientHandler?
    private var verification: ChainVerification?
    private var refusal: CertificateRefusal?

    init(_ options: ServerTLS, host: String, anchors: TrustAnchors?, clock: WallClock) {
        self.options = options
        identity = options.identity(of: host)
        self.anchors = anchors
        self.clock = clock
    }

    /// Makes the handler that encrypts, whose handshake depends on this verifier.
    func makeEncryption(_ context: NIOSSLContext) throws -> NIOSSLClientHandler {
        let handler = try makeHandler(context, indicating: identity.indicatedName)
        encryption = handler
        return handler
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.fireErrorCaught(explanation(of: error) ?? error)
    }

    private func explanation(of error: any Error) -> CertificateRefusal? {
        guard let error = error as? NIOSSLError else { return nil }
        // Many connections end like this, and the first text of an error is costly.
        if case .uncleanShutdown = error { return nil }
        let text = "\(error)"
        if text.contains("KEY_USAGE_BIT_INCORRECT") { return .unfit(.notForServers("key usage")) }
        guard text.contains("CERTIFICATE_VERIFY_FAILED") else { return nil }
        return refusal ?? unreportedRefusal
    }

    private var isLeftToSystem: Bool { anchors == nil && SystemTrust.hasOwnVerifier }

    private var unreportedRefusal: CertificateRefusal {
        // BoringSSL gives up without a report if it cannot read an extension.
        guard isLeftToSystem, let verification = try? begin(with: encryption?.peerCertificate) else {
            return .malformed
        }
        return verification.cause(ofFailed: verification.server)
    }

    private func makeHandler(_ context: NIOSSLContext, indicating name: String?) throws -> NIOSSLClientHandler {
        guard options.verification == .full else {
            return try NIOSSLClientHandler(context: context, serverHostname: name)
        }
        if !options.fingerprints.isEmpty || anchors?.issuers.isEmpty == true {
            return try NIOSSLClientHandler(context: context, serverHostname: name) { [self] sent, promise in
                promise.succeed(verdict { try checkPin(sent) })
            }
        }
        if isLeftToSystem {
            // NIOSSL's own check accepts the address that was connected to in place of the name, and the common name.
            return try ._makeSSLClientHandler(context: context, serverHostname: name) { [self] server, channel in
                channel.eventLoop.makeCompletedFuture { try begin(with: server).checkServer() }
            }
        }
        let maker: any ReportingHandlerMaker = DeprecatedHandlerMaker()
        return try maker.make(context, indicating: name) { [self] result, certificate in
            verdict { try report(result, of: certificate) }
        }
    }

    /// Only the first certificate counts: the server proves that it has the key of no other.
    private func checkPin(_ sent: [NIOSSLCertificate]) throws(CertificateRefusal) {
        if options.fingerprints.isEmpty {
            return try begin(with: sent.first).checkPin(sent: sent.compactMap(Certificate.init))
        }
        guard let found = sent.first.flatMap(CertificateFingerprint.init(of:)) else { throw .malformed }
        let trusted = options.fingerprints.compactMap(CertificateFingerprint.init)
        guard trusted.contains(found) else { throw .otherFingerprint(found) }
    }

    private func report(_ result: NIOSSLVerificationResult, of original: NIOSSLCertificate) throws(CertificateRefusal) {
        guard let certificate = Certificate(original) else { throw .malformed }
        // The callback must not drive the handler. This only reads what the handshake has stored.
        if verification == nil { verification = try begin(with: encryption?.peerCertificate) }
        switch result {
        case .certificateVerified: try verification?.pass(certificate)
        case .failed: try verification?.fail(certificate)
        }
    }

    private func begin(with original: NIOSSLCertificate?) throws(CertificateRefusal) -> ChainVerification {
        guard let server = original.flatMap(Certificate.init) else { throw .malformed }
        return ChainVerification(of: server, for: options.checksName ? identity : nil, anchors: anchors, at: clock.now)
    }

    private func verdict(_ check: () throws -> Void) -> NIOSSLVerificationResult {
        do {
            try check()
            return .certificateVerified
        } catch {
            refusal = error as? CertificateRefusal
            return .failed
        }
    }
}

/// Only NIOSSL's deprecated callback shows the chain that BoringSSL verifies; its successor replaces the verifier. A
/// call through a protocol causes no warning.
private protocol ReportingHandlerMaker {
    func make(_ context: NIOSSLContext, indicating name: String?, report: @escaping NIOSSLVerificationCallback) throws
        -> NIOSSLClientHandler
}

private struct DeprecatedHandlerMaker: ReportingHandlerMaker {
    @available(*, deprecated)
    func make(_ context: NIOSSLContext, indicating name: String?, report: @escaping NIOSSLVerificationCallback) throws
        -> NIOSSLClientHandler
    {
        try NIOSSLClientHandler(context: context, serverHostname: name, verificationCallback: report)
    }
}
