import DistributedLocks
import NIOCore
import NIOSSL
import Synchronization

/// Encrypts connections as a configuration says, with its files as they are at each attempt to connect.
final class TLSClient: Sendable {
    struct Prepared {
        let files: TLSFiles
        let anchors: TrustAnchors?
        let context: NIOSSLContext

        init(_ files: TLSFiles, _ system: SystemTrust, at now: UnixTime) throws(LockError) {
            self.files = files
            anchors = try files.trustedCertificates().map { TrustAnchors($0, at: now) }
            context = try files.makeContext(trusting: anchors, or: system, at: now)
        }
    }

    private let options: ServerTLS
    private let system: SystemTrust
    /// The last context, which serves again as long as the files and the anchors are the same.
    private let prepared: Mutex<Prepared>

    /// Reads the files once, so that a mistake in the configuration is found when a store is opened.
    ///
    /// - Throws: `LockError.invalid` that says which file it is, and what is wrong with it.
    init(_ options: ServerTLS, system: SystemTrust) throws(LockError) {
        self.options = options
        self.system = system
        prepared = Mutex(try Prepared(TLSFiles(options), system, at: WallClock.system.now))
    }

    /// The same with the environment of this process.
    convenience init(_ options: ServerTLS) throws(LockError) {
        try self.init(options, system: SystemTrust(variable: processVariable))
    }

    /// Reads the files for one attempt to connect.
    func prepare(at now: UnixTime = WallClock.system.now) throws(LockError) -> Prepared {
        let files = try TLSFiles(options)
        return try prepared.withLock { prepared throws(LockError) in
            if prepared.files != files || prepared.anchors?.isCurrent(at: now) == false {
                prepared = try Prepared(files, system, at: now)
            }
            return prepared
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
        let prepared = try prepare()
        let verifier = ServerVerifier(options, host: host, anchors: prepared.anchors, clock: .system)
        let handler = try verifier.makeEncryption(prepared.context)
        try channel.pipeline.syncOperations.addHandler(handler, position: position)
        try channel.pipeline.syncOperations.addHandler(verifier, position: .after(handler))
    }
}
