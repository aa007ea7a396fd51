import NIOSSL

/// Accepts a server whose own certificate is a trust anchor, and leaves any other chain to BoringSSL. Serves one
/// connection, on its event loop.
final class LeafAnchorVerifier {
    private let leaves: [NIOSSLCertificate]
    /// `nil` if any name will do.
    private let identity: ServerIdentity?
    private weak var handler: NIOSSLClientHandler?
    /// Set if a trusted certificate was for another server.
    private(set) var refusal: CertificateRefusal?

    init(_ leaves: [NIOSSLCertificate], expecting identity: ServerIdentity?) {
        self.leaves = leaves
        self.identity = identity
    }

    func makeHandler(_ context: NIOSSLContext, indicating name: String?) throws -> NIOSSLClientHandler {
        let handler = try NIOSSLClientHandler.make(context, name) { result, _ in self.review(result) }
        self.handler = handler
        return handler
    }

    /// Called for each error in the chain, and for each certificate that has passed.
    private func review(_ result: NIOSSLVerificationResult) -> NIOSSLVerificationResult {
        guard let certificate = handler?.peerCertificate else { return .failed }
        guard result == .certificateVerified || leaves.contains(certificate) else { return .failed }
        refusal = identity.flatMap { CertificateRefusal(certificate, unlessFor: $0) }
        return refusal == nil ? .certificateVerified : .failed
    }
}

/// NIOSSL has deprecated this initializer, but its successor replaces the verification of BoringSSL instead of
/// reporting its result. A call through a protocol gives no warning.
private protocol VerificationReporting {
    init(context: NIOSSLContext, serverHostname: String?, verificationCallback: NIOSSLVerificationCallback?) throws
}

extension VerificationReporting {
    fileprivate static func make(_ context: NIOSSLContext, _ name: String?, _ callback: NIOSSLVerificationCallback?)
        throws -> Self
    {
        try Self(context: context, serverHostname: name, verificationCallback: callback)
    }
}

extension NIOSSLClientHandler: VerificationReporting {}
