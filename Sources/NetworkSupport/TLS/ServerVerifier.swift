import DistributedLocks
import NIOCore
import NIOSSL
import NIOTLS

/// Verifies the server of one TLS connection, and explains a refusal.
///
/// The verifier makes NIOSSL's handler, with the callback that suits the options, and follows that handler in the
/// pipeline. There it replaces NIOSSL's bare handshake error with a ``CertificateRefusal``. No application data passes
/// in either direction unless the server is accepted, even if NIOSSL stops calling its deprecated callback.
final class ServerVerifier: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let options: ServerTLS
    private let identity: ServerIdentity
    private let anchors: TrustAnchors?
    private let clock: WallClock
    private weak var encryption: NIOSSLClientHandler?
    /// Whether the verdict depends on the reports of NIOSSL's deprecated callback.
    private var needsReports = false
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

    /// Refuses the server after all if the handshake has succeeded without the reports that the verdict depends on.
    ///
    /// NIOSSL fires this event before it encrypts the writes that wait for the handshake, and closing makes them fail.
    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if needsReports, case .handshakeCompleted? = event as? TLSUserEvent {
            do {
                try checkReports()
            } catch {
                refusal = error
                context.fireErrorCaught(error)
                return context.close(promise: nil)
            }
        }
        context.fireUserInboundEventTriggered(event)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        // NIOSSL still decrypts while it closes.
        if refusal == nil { context.fireChannelRead(data) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.fireErrorCaught(explanation(of: error) ?? error)
    }

    private func explanation(of error: any Error) -> CertificateRefusal? {
        guard let error = error as? NIOSSLError else { return nil }
        // Many connections end with this error, and the first conversion of an error to text is slow.
        if case .uncleanShutdown = error { return nil }
        let text = "\(error)"
        if text.contains("KEY_USAGE_BIT_INCORRECT") { return .unfit(.notForServers("key usage")) }
        guard text.contains("CERTIFICATE_VERIFY_FAILED") else { return nil }
        return refusal ?? unreportedRefusal
    }

    /// Whether the operating system verifies the chain in place of BoringSSL, as on macOS without a CA file.
    private var isLeftToSystem: Bool { anchors == nil && SystemTrust.hasOwnVerifier }

    /// The cause of a failed verification in which no callback has refused the server.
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
        needsReports = true
        let maker: any ReportingHandlerMaker = DeprecatedHandlerMaker()
        return try maker.make(context, indicating: name) { [self] result, certificate in
            verdict { try report(result, of: certificate) }
        }
    }

    /// Compares the server's certificate with the pinned ones, by fingerprint or in the CA file. Only the first
    /// certificate counts, since the handshake proves possession of its key alone.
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
        // This runs inside the handshake, which must not be reentered. `peerCertificate` only reads stored state.
        if verification == nil { verification = try begin(with: encryption?.peerCertificate) }
        switch result {
        case .certificateVerified: try verification?.pass(certificate)
        case .failed: try verification?.fail(certificate)
        }
    }

    private func checkReports() throws(CertificateRefusal) {
        if let refusal { throw refusal }
        guard let verification else { throw .unexpectedReports }
        try verification.checkCompletion()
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

/// Hides the warning for NIOSSL's deprecated verification callback, since a call through a protocol causes none.
///
/// Only that callback shows the chain that BoringSSL verifies. Its successor replaces BoringSSL's verification instead.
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
