/// How connections to a server are encrypted and authenticated. TLS 1.2 at least.
///
/// The files are reread for each connection: certificates, keys and CAs can be replaced while a store is in use.
public struct ServerTLS: Hashable, Sendable {
    /// How the server's certificate is verified.
    public enum Verification: Hashable, Sendable {
        /// The certificate must be valid now, issued by a trusted CA, a server certificate, and match the host name.
        case full
        /// The certificate is not verified: any server that answers gets the password. URLs have no option for this.
        case disabledForTestsOnly
    }

    /// How the server's certificate is verified.
    public var verification: Verification = .full
    /// A PEM file with the trusted CA certificates; `nil` for those of the system.
    public var trustRoots: String?
    /// A PEM file with the client certificate and its intermediate certificates; `nil` for none.
    public var certificateChain: String?
    /// A PEM file with the private key of the client's certificate, without a passphrase.
    public var privateKey: String?
    /// The name that the server's certificate must have; `nil` for the host in the address of the server.
    public var serverName: String?
    /// The SHA-256 fingerprints of the server certificates that are trusted, in hexadecimal, with or without colons.
    ///
    /// If there are any, only these certificates are accepted, whatever their issuer, names and dates. Needs the trait
    /// `Fingerprints`.
    public var fingerprints: [String] = []
    /// Whether a verified certificate also has to be for this server. PostgreSQL's `verify-ca` does without.
    package var checksName = true
    /// Whether P-256 is offered before X25519. By default PostgreSQL before 18 has no other curve.
    package var prefersP256 = false
    /// Contents that are used in place of the files with these names.
    package var contents: [String: [UInt8]] = [:]

    /// Full verification, with the system's CAs.
    public init() {}
}
