/// How connections to a server are encrypted and authenticated. TLS 1.2 at least.
///
/// The files are read anew for each connection: certificates, keys and authorities can be replaced while a store is in
/// use.
public struct ServerTLS: Hashable, Sendable {
    /// How closely the server's certificate is checked.
    public enum Verification: Hashable, Sendable {
        /// The certificate has to be valid now, from an authority that is trusted, made for servers, and for this
        /// server.
        case full
        /// The certificate is not checked: any server that answers gets the password. URLs have no option for this.
        case disabledForTestsOnly
    }

    /// How closely the server's certificate is checked.
    public var verification: Verification = .full
    /// A PEM file with the certificates of the authorities that are trusted; `nil` for those that the system trusts.
    public var trustRoots: String?
    /// A PEM file with the certificate of this client, and the certificates between it and its authority; `nil` for
    /// none.
    public var certificateChain: String?
    /// A PEM file with the private key of the client's certificate, without a passphrase.
    public var privateKey: String?
    /// The name that the server's certificate has to have; `nil` for the host in the address of the server.
    public var serverName: String?
    /// The SHA-256 fingerprints of the server certificates that are trusted, in hexadecimal, with or without colons.
    ///
    /// If there are any, only these certificates are accepted, whatever their issuer, names and dates. Needs the trait
    /// `Fingerprints`.
    public var fingerprints: [String] = []
    /// Whether a verified certificate also has to be for this server. PostgreSQL's `verify-ca` does without.
    package var checksName = true

    /// Full verification, with the authorities that the system trusts.
    public init() {}
}
