import DistributedLocks
import NIOSSL

/// The CAs of the system, with those that `SSL_CERT_FILE` and `SSL_CERT_DIR` add.
struct SystemTrust: Sendable {
    #if canImport(Darwin)
        /// NIOSSL asks the Security framework in place of BoringSSL.
        static let hasOwnVerifier = true
        private static let defaultPaths: Set<String> = []
    #else
        static let hasOwnVerifier = false
        /// NIOSSL loads these anyway, and many images set the variables to them.
        private static let defaultPaths: Set = [HashedFolder.system.bundlePath, HashedFolder.system.path]
    #endif

    private let systemFolder: HashedFolder
    private let files: [String]
    private let folders: [String]

    init(folder: HashedFolder = .system, variable: (String) -> String?) {
        systemFolder = folder
        let files = variable("SSL_CERT_FILE").map { [$0] } ?? []
        let folders = (variable("SSL_CERT_DIR") ?? "").split(separator: ":").map(String.init)
        self.files = files.filter { !Self.defaultPaths.contains($0) }
        self.folders = folders.filter { !Self.defaultPaths.contains($0) }
    }

    /// As in OpenSSL, a file that cannot be loaded is left out.
    func makeContext(_ configuration: TLSConfiguration, at now: UnixTime) throws -> NIOSSLContext {
        let paths = files + folders.flatMap(Self.hashedFiles)
        let found = paths.flatMap { (try? NIOSSLCertificate.fromPEMFile($0)) ?? [] }.compactMap(Certificate.init)
        // An expired one would hide its renewal.
        let added = found.filter { $0.flawOfDates(at: now) == nil }.compactMap(\.asAnchor)
        var configuration = configuration
        configuration.additionalTrustRoots = [.certificates(added)]
        // An added CA would hide its namesakes in the folder, but not those in the bundle.
        if added.isEmpty, !Self.hasOwnVerifier, systemFolder.canReplaceBundle(at: now) {
            configuration.trustRoots = .file(systemFolder.path)
        }
        do {
            return try NIOSSLContext(configuration: configuration)
        } catch _ where !added.isEmpty && !Self.hasOwnVerifier {
            // The system may have no CAs of its own.
            configuration.trustRoots = .certificates([])
            return try NIOSSLContext(configuration: configuration)
        }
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
