import DistributedLocks
import NIOSSL

/// The contents of the files that a TLS configuration names, as they were at one moment.
struct TLSFiles: Equatable, Sendable {
    /// How much is read of a PEM file, in bytes. The certificates of all usual authorities take a quarter of it.
    private static let maximumLength = 1 << 20

    private let options: ServerTLS
    private let trustRoots: [UInt8]?
    private let certificateChain: [UInt8]?
    private let privateKey: [UInt8]?

    /// Reads the files.
    ///
    /// - Throws: `LockError.invalid` that says which file it is, and what is wrong with it.
    init(_ options: ServerTLS) throws(LockError) {
        try options.validateCertificates()
        self.options = options
        trustRoots = try Self.contents(options, of: options.trustRoots, Self.trustRootsName)
        certificateChain = try Self.contents(options, of: options.certificateChain, Self.certificateName)
        privateKey = try Self.contents(options, of: options.privateKey, Self.keyName, .secret)
    }

    /// Parses the CA file; `nil` for the CAs of the system.
    func trustedCertificates() throws(LockError) -> [NIOSSLCertificate]? {
        guard let trustRoots else { return nil }
        return try Self.certificates(trustRoots, options.trustRoots, Self.trustRootsName)
    }

    /// Parses the other files.
    ///
    /// - Throws: `LockError.invalid` that says which file it is, and what is wrong with it.
    func makeContext(trusting anchors: TrustAnchors?, or system: SystemTrust, at now: UnixTime) throws(LockError)
        -> NIOSSLContext
    {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.minimumTLSVersion = .tlsv12
        configuration.curves = curves
        // The library's defaults, and P-521 and Ed25519.
        configuration.verifySignatureAlgorithms = [
            .ecdsaSecp256R1Sha256, .rsaPssRsaeSha256, .rsaPkcs1Sha256, .ecdsaSecp384R1Sha384, .rsaPssRsaeSha384,
            .rsaPkcs1Sha384, .ecdsaSecp521R1Sha512, .rsaPssRsaeSha512, .rsaPkcs1Sha512, .ed25519, .rsaPkcs1Sha1,
        ]
        // The name is checked by ServerVerifier, which is stricter.
        configuration.certificateVerification = options.verification == .full ? .noHostnameVerification : .none
        if let anchors { configuration.trustRoots = .certificates(anchors.issuers.compactMap(\.asAnchor)) }
        if !options.fingerprints.isEmpty { configuration.trustRoots = .certificates([]) }
        if let certificateChain, let privateKey {
            let chain = try Self.certificates(certificateChain, options.certificateChain, Self.certificateName)
            configuration.certificateChain = chain.map { .certificate($0) }
            guard let key = try? PEM.privateKey(in: privateKey) else {
                let path = options.privateKey ?? ""
                throw .invalid("\(Self.keyName) \(path) has no private key in PEM format without a passphrase")
            }
            configuration.privateKey = .privateKey(key)
        }
        do {
            if trustsSystem { return try system.makeContext(configuration, at: now) }
            return try NIOSSLContext(configuration: configuration)
        } catch {
            if trustsSystem, Self.isValidWithoutCAs(configuration) {
                throw .invalid(
                    "cannot load the system's CAs; install the package ca-certificates, or name a file of CAs with ca="
                )
            }
            guard let certificate = options.certificateChain, let key = options.privateKey else {
                throw .invalid("cannot prepare TLS: \(error)")
            }
            throw .invalid("the key in \(key) (key) does not match the first certificate in \(certificate) (cert)")
        }
    }

    /// NIOSSL gives no reason if the system has no CAs, as in many container images.
    private static func isValidWithoutCAs(_ configuration: TLSConfiguration) -> Bool {
        var configuration = configuration
        configuration.trustRoots = .certificates([])
        return (try? NIOSSLContext(configuration: configuration)) != nil
    }

    private var trustsSystem: Bool {
        options.verification == .full && trustRoots == nil && options.fingerprints.isEmpty
    }

    /// The first message has keys for the first two. A server that wants another curve asks for it, in a round trip.
    private var curves: [NIOTLSCurve] {
        let usual: [NIOTLSCurve] = options.prefersP256 ? [.secp256r1, .x25519] : [.x25519, .secp256r1]
        return [.x25519_MLKEM768] + usual + [.secp384r1, .secp521r1]
    }

    private static let trustRootsName = "the file of trusted certificates (ca)"
    private static let certificateName = "the certificate file (cert)"
    private static let keyName = "the key file (key)"

    private static func certificates(
        _ bytes: [UInt8],
        _ path: String?,
        _ what: String
    ) throws(LockError) -> [NIOSSLCertificate] {
        guard let certificates = try? PEM.certificates(in: bytes), !certificates.isEmpty else {
            throw .invalid("\(what) \(path ?? "") has no certificates in PEM format, or a damaged one")
        }
        return certificates
    }

    private static func contents(
        _ options: ServerTLS,
        of path: String?,
        _ what: String,
        _ protection: SmallFile.Protection = .unchanged
    ) throws(LockError) -> [UInt8]? {
        guard let path else { return nil }
        if let bytes = options.contents[path] { return bytes }
        let bytes = try SmallFile(path, what: what, protection: protection).read(atMost: maximumLength)
        guard bytes.count <= maximumLength else {
            throw .invalid("\(what) \(path) is larger than \(maximumLength) bytes")
        }
        // As the `>` of Windows PowerShell writes it.
        guard !bytes.starts(with: [0xFF, 0xFE]) else {
            throw .invalid("\(what) \(path) is in UTF-16; save it as UTF-8")
        }
        return bytes
    }
}
