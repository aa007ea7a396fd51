import DistributedLocks

extension URLOption {
    /// The options that name the source of the password, and those for connections with TLS.
    package static var security: [URLOption] {
        let pem = "the path of a PEM file that others cannot change"
        return [
            password(
                "password-file",
                takes: "the path of a file that others can neither read nor change",
                example: "/etc/dlock/password",
                "the first line of the file is the password; reread for each connection"
            ) { source in if case .file(let path) = source { path } else { nil } },
            password(
                "password-env",
                takes: "the name of an environment variable that is set",
                example: "SECRET",
                "the variable has the password"
            ) { source in if case .variable(let name) = source { name } else { nil } },
            tls(
                "ca",
                \.trustRoots,
                takes: pem,
                example: "/etc/ssl/ca.pem",
                usual: "the system's CAs",
                "the CAs that are trusted to issue the server's certificate"
            ),
            tls(
                "cert",
                \.certificateChain,
                takes: pem,
                example: "/etc/ssl/client.pem",
                "the client certificate, and its intermediate certificates"
            ),
            tls(
                "key",
                \.privateKey,
                takes: "the path of a PEM file that others can neither read nor change",
                example: "/etc/ssl/client.key",
                "the private key of that certificate, without a passphrase"
            ),
            tls(
                "server-name",
                \.serverName,
                takes: "a host name, not an address",
                example: "db1.example.org",
                usual: "the host in the URL",
                "the name that the server's certificate must have"
            ),
            tls(
                "fingerprint",
                \.fingerprintList,
                takes: "a SHA-256 digest in hexadecimal, or several with commas",
                example: ServerTLS.exampleFingerprint,
                "the only server certificates that are trusted, in place of ca"
            ),
        ]
    }

    /// The password itself is read by ``ServerURL/apply(to:fallback:environment:)``.
    private static func password(
        _ name: String,
        takes: String,
        example: String,
        _ meaning: String,
        written: @escaping @Sendable (Password.Source?) -> String?
    ) -> URLOption {
        let option = StoreOption(name: name, takes: takes, example: example, meaning: meaning)
        return URLOption(option, read: { _, _ in }, written: { written($0.credentials?.secret.source) })
    }

    private static func tls(
        _ name: String,
        _ path: any WritableKeyPath<ServerTLS, String?> & Sendable,
        takes: String,
        example: String,
        usual: String? = nil,
        _ meaning: String
    ) -> URLOption {
        let option = StoreOption(
            name: name,
            takes: takes,
            example: example,
            usual: usual,
            meaning: "with TLS: \(meaning)"
        )
        return URLOption(option) { (value, configuration) throws(LockError) in
            guard configuration.tls != nil else {
                throw .invalid("\(name) is for TLS only; write \(Configuration.tlsScheme)://host")
            }
            configuration.tls?[keyPath: path] = value
        } written: {
            $0.tls?[keyPath: path]
        }
    }
}
