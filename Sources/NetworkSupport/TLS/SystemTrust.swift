import DistributedLocks
import NIOSSL

/// Makes a TLS context that trusts the system's CAs, for a configuration without a CA file.
///
/// `SSL_CERT_FILE` and `SSL_CERT_DIR` only add CAs, and never replace those of the system.
struct SystemTrust: Sendable {
    #if canImport(Darwin)
        /// Whether the operating system verifies chains: here NIOSSL asks the Security framework in place of BoringSSL.
        static let hasOwnVerifier = true
        private static let defaultPaths: Set<String> = []
    #else
        static let hasOwnVerifier = false
        /// Paths to skip in the variables. NIOSSL loads them anyway, and many container images name them.
        private static let defaultPaths: Set = ["/etc/ssl/certs/ca-certificates.crt", "/etc/ssl/certs"]
    #endif

    /// How much is read of an added file, in bytes: many times the bundle of any system.
    private static let maximumLength = 1 << 24

    private let roots: NIOSSLTrustRoots
    private let files: [String]
    private let folders: [String]

    init(roots: NIOSSLTrustRoots = .default, variable: (String) -> String?) {
        self.roots = roots
        let files = variable("SSL_CERT_FILE").map { [$0] } ?? []
        let folders = (variable("SSL_CERT_DIR") ?? "").split(separator: ":").map(String.init)
        self.files = files.filter { !Self.defaultPaths.contains($0) }
        self.folders = folders.filter { !Self.defaultPaths.contains($0) }
    }

    /// Adds the CAs to a configuration. As in OpenSSL, a file that cannot be loaded is ignored.
    func makeContext(_ configuration: TLSConfiguration, at now: UnixTime) throws -> NIOSSLContext {
        let paths = files + folders.flatMap(Self.hashedFiles)
        let found = paths.flatMap { (try? Self.certificates(inFile: $0)) ?? [] }.compactMap(Certificate.init)
        // BoringSSL tries only one CA of a name, so an expired CA would hide its renewal.
        let added = found.filter { $0.flawOfDates(at: now) == nil }.compactMap(\.asAnchor)
        var configuration = configuration
        configuration.trustRoots = roots
        configuration.additionalTrustRoots = [.certificates(added)]
        do {
            return try NIOSSLContext(configuration: configuration)
        } catch _ where !added.isEmpty && !Self.hasOwnVerifier {
            // The system may have no CAs of its own, so retry with the added ones alone.
            configuration.trustRoots = .certificates([])
            return try NIOSSLContext(configuration: configuration)
        }
    }

    private static func certificates(inFile path: String) throws -> [NIOSSLCertificate] {
        try PEM.certificates(in: SmallFile(path, what: "the CA file", protection: .none).read(atMost: maximumLength))
    }

    /// The files with names from `openssl rehash`, such as `5ed36f99.0`. NIOSSL takes no additional folders.
    private static func hashedFiles(in folder: String) -> [String] {
        entryNames(inFolder: folder).filter(isHashed).sorted().map { "\(folder)/\($0)" }
    }

    private static func isHashed(_ name: String) -> Bool {
        let parts = name.split(separator: ".")
        guard parts.count == 2, parts[0].count == 8 else { return false }
        return parts[0].allSatisfy(\.isHexDigit) && UInt(parts[1]) != nil
    }
}
