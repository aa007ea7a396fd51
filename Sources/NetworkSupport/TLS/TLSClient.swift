import DistributedLocks
import NIOCore
import NIOSSL
import Synchronization

/// Encrypts connections as a configuration says, with its files as they are at each attempt to connect.
final class TLSClient: Sendable {
    private let options: ServerTLS
    /// The last context, which serves again as long as the files are the same.
    private let prepared: Mutex<(files: TLSFiles, context: NIOSSLContext)>

    /// Reads the files once, so that a mistake in the configuration is found when a store is opened.
    ///
    /// - Throws: `LockError.invalid` that says which file it is, and what is wrong with it.
    init(_ options: ServerTLS) throws(LockError) {
        self.options = options
        let files = try TLSFiles(options)
        prepared = Mutex((files, try files.makeContext()))
    }

    /// Reads the files for one attempt to connect.
    func makeContext() throws(LockError) -> NIOSSLContext {
        let files = try TLSFiles(options)
        return try prepared.withLock { prepared throws(LockError) in
            if prepared.files != files { prepared = (files, try files.makeContext()) }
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
        let handler = try makeHandler(for: options.identity(of: host))
        let explainer = CertificateRefusalHandler(behind: handler, isPinned: !options.fingerprints.isEmpty)
        try channel.pipeline.syncOperations.addHandler(handler, position: position)
        try channel.pipeline.syncOperations.addHandler(explainer, position: .after(handler))
    }

    private func makeHandler(for identity: ServerIdentity) throws -> NIOSSLClientHandler {
        let (context, name) = (try makeContext(), identity.indicatedName)
        guard options.fingerprints.isEmpty else { return try makePinningHandler(context, indicating: name) }
        guard options.verification == .full, options.checksName else {
            return try NIOSSLClientHandler(context: context, serverHostname: name)
        }
        // NIOSSL's own check accepts the address that was connected to in place of the name, and the common name.
        return try NIOSSLClientHandler._makeSSLClientHandler(
            context: context,
            serverHostname: name
        ) { certificate, channel in
            let names = certificate.alternativeNames
            guard names.contains(where: identity.matches) else {
                return channel.eventLoop.makeFailedFuture(CertificateRefusal.otherServer(identity, names))
            }
            return channel.eventLoop.makeSucceededVoidFuture()
        }
    }

    /// Accepts only the certificates with the configured fingerprints. Only the first of a chain counts: the server
    /// proves that it has the key of no other.
    private func makePinningHandler(_ context: NIOSSLContext, indicating name: String?) throws -> NIOSSLClientHandler {
        let trusted = options.fingerprints.compactMap(CertificateFingerprint.init)
        return try NIOSSLClientHandler(context: context, serverHostname: name) { chain, promise in
            let isTrusted = chain.first.flatMap(CertificateFingerprint.init).map(trusted.contains) ?? false
            promise.succeed(isTrusted ? NIOSSLVerificationResult.certificateVerified : .failed)
        }
    }
}

extension NIOSSLCertificate {
    /// The servers for which the certificate was issued.
    fileprivate var alternativeNames: [ServerIdentity.AlternativeName] {
        _subjectAlternativeNames().map { name in
            switch name.nameType {
            case .dnsName: .name(String(decoding: name.contents, as: UTF8.self))
            case .ipAddress: .address(Array(name.contents))
            default: .other
            }
        }
    }
}
