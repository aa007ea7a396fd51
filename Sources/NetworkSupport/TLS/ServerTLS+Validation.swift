import DistributedLocks
import NIOCore

extension ServerTLS {
    /// Checks the configuration without reading the files.
    ///
    /// - Throws: `LockError.invalid`.
    func validate() throws(LockError) {
        try validateCertificates()
        try validateServerName()
    }

    /// Checks all but ``serverName``, which may be an address in a kubeconfig.
    func validateCertificates() throws(LockError) {
        for (path, option) in [(trustRoots, "ca"), (certificateChain, "cert"), (privateKey, "key")] {
            guard let path else { continue }
            guard !path.isEmpty, !path.utf8.contains(0) else { throw .invalid("\(option) must name a PEM file") }
        }
        guard (certificateChain == nil) == (privateKey == nil) else {
            throw .invalid(
                "a TLS certificate needs its private key, and vice versa: give cert and key, or neither"
            )
        }
        try validateFingerprints()
    }

    private func validateServerName() throws(LockError) {
        guard let serverName else { return }
        guard HostName.isValid(serverName), case .name = ServerIdentity(serverName) else {
            throw .invalid(
                "server-name is the name in the server's certificate, such as db1.example.org, not an address"
            )
        }
    }

    /// The identity that the certificate of the server at `host` has to have: ``serverName`` if there is one, else the
    /// host, which is a name or an address.
    func identity(of host: String) -> ServerIdentity {
        ServerIdentity(serverName ?? host)
    }
}
