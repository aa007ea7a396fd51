import DistributedLocks
import NIOCore
import NIOSSL
import Synchronization

/// Encrypts connections as a configuration says, with its files as they are at each attempt to connect.
final class TLSClient: Sendable {
    private struct Prepared {
        let files: TLSFiles
        let anchors: TrustAnchors?
        let context: NIOSSLContext

        init(_ files: TLSFiles, at now: UnixTime) throws(LockError) {
            self.files = files
            anchors = try files.trustedCertificates().map { TrustAnchors($0, at: now) }
            context = try files.makeContext(trusting: anchors)
        }

        /// Whether no anchor has expired or become valid since.
        func isCurrent(at now: UnixTime) -> Bool {
            guard let anchors else { return true }
            return anchors == TrustAnchors(anchors.certificates, at: now)
        }
    }

    private let options: ServerTLS
    /// The last context, which serves again as long as the files and the anchors are the same.
    private let prepared: Mutex<Prepared>

    /// Reads the files once, so that a mistake in the configuration is found when a store is opened.
    ///
    /// - Throws: `LockError.invalid` that says which file it is, and what is wrong with it.
    init(_ options: ServerTLS) throws(LockError) {
        self.options = options
        prepared = Mutex(try Prepared(TLSFiles(options), at: WallClock.system.now))
    }

    /// Reads the files for one attempt to connect.
    func makeContext(at now: UnixTime = WallClock.system.now) throws(LockError) -> NIOSSLContext {
        let files = try TLSFiles(options)
        return try prepared.withLock { prepared throws(LockError) in
            if prepared.files != files || !prepared.isCurrent(at: now) { prepared = try Prepared(files, at: now) }
            return prepared.context
        }
    }

    /// Adds encryption to a channel. To be called on its event loop.
    ///
    /// Bytes that are written to the channel are sent only after the server's certificate has been checked for `host`.
    ///
    /// - Parameters:
    ///   - channel: The channel.
    ///   - host: The host as it was written: a name or an address, not what the name was resolved to.
    ///   - position: Before any handler that reads or writes.
    /// - Throws: `LockError.invalid` if the files cannot be used now; another error if the channel has been closed.
    func encrypt(
        _ channel: any Channel,
        to host: String,
        at position: ChannelPipeline.SynchronousOperations.Position = .last
    ) throws {
        let context = try makeContext()
        let identity = options.identity(of: host)
        let leaves = options.verification == .full ? prepared.withLock { $0.anchors?.leaves ?? [] } : []
        let handler = try makeHandler(context, for: identity, leaves: leaves)
        let explainer = CertificateRefusalHandler(behind: handler, isPinned: !options.fingerprints.isEmpty) {
            leaves.contains($0) ? CertificateRefusal($0, unlessFor: identity) : nil
        }
        try channel.pipeline.syncOperations.addHandler(handler, position: position)
        try channel.pipeline.syncOperations.addHandler(explainer, position: .after(handler))
    }

    private func makeHandler(_ context: NIOSSLContext, for identity: ServerIdentity, leaves: [NIOSSLCertificate]) throws
        -> NIOSSLClientHandler
    {
        let name = identity.indicatedName
        guard options.fingerprints.isEmpty else {
            let trusted = options.fingerprints.compactMap(CertificateFingerprint.init)
            return try makePinningHandler(context, indicating: name) {
                CertificateFingerprint(of: $0).map(trusted.contains) ?? false
            }
        }
        guard leaves.isEmpty else {
            let trusted = leaves.filter { !options.checksName || CertificateRefusal($0, unlessFor: identity) == nil }
            return try makePinningHandler(context, indicating: name) { trusted.contains($0) }
        }
        guard options.verification == .full, options.checksName else {
            return try NIOSSLClientHandler(context: context, serverHostname: name)
        }
        // NIOSSL's own check accepts the address that was connected to in place of the name, and the common name.
        return try NIOSSLClientHandler._makeSSLClientHandler(
            context: context,
            serverHostname: name
        ) { certificate, channel in
            if let refusal = CertificateRefusal(certificate, unlessFor: identity) {
                return channel.eventLoop.makeFailedFuture(refusal)
            }
            return channel.eventLoop.makeSucceededVoidFuture()
        }
    }

    /// Accepts only some certificates. Only the first of a chain counts: the server proves that it has the key of no
    /// other.
    private func makePinningHandler(
        _ context: NIOSSLContext,
        indicating name: String?,
        trusting isPinned: @escaping @Sendable (NIOSSLCertificate) -> Bool
    ) throws -> NIOSSLClientHandler {
        try NIOSSLClientHandler(context: context, serverHostname: name) { chain, promise in
            let isTrusted = chain.first.map(isPinned) ?? false
            promise.succeed(isTrusted ? NIOSSLVerificationResult.certificateVerified : .failed)
        }
    }
}
