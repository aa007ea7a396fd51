package import DistributedLocks
package import NetworkSupport

// Describes PostgreSQL to the code that all network stores share: the options of its URLs, its TLS settings, their
// validation, and how a configuration is written back as a URL.
//
// `label` and `publicURL` are shown to users, so they never contain a password.

extension PostgresConfiguration: ServerConfiguration {
    package static let service = "PostgreSQL"
    package static let forms = "a PostgreSQL database is written postgres://[user[:password]@]host[:port]/database"
    package static let schemes = ["postgres", "postgresql"]
    package static let usualPort = 5432
    package static let needsUser = false
    package static let greetsOneByOne = false
    package static let negotiatesTLS = true
    package static let longestLoginPause = Duration.seconds(65)
    package static let usual = PostgresConfiguration(serverNames: [])
    package static var otherOptionNames: [String] { LibpqSettings.names }

    package static let options: [URLOption<Self>] =
        [
            .text(
                "lock-schema",
                \.schema,
                takes: "a name of at most 63 lower-case letters, digits and underscores",
                example: "locks",
                isValid: { (try? PostgresSchema(named: $0)) != nil },
                "the schema with the locks"
            ),
            .choice("install", \.installation, "whether a missing schema is installed, and an older one upgraded"),
            .choice("pooler", \.pooler, "the pooler's mode; with transaction, or if auto finds a pooler, clients poll"),
            .choice("sslmode", \.sslMode, "whether TLS is used and verified, as in libpq"),
            .choice("channel_binding", \.channelBinding, "whether the login is bound to the TLS connection"),
            requireAuthOption,
            .timeout,
            .timeout("connect-timeout", \.connectTimeout, explicit: \.connect, "the timeout of one connection attempt"),
            .connectWait,
            restartGraceOption,
            durabilityOption,
        ] + URLOption.security

    private static let requireAuthOption: URLOption<Self> = {
        let option = StoreOption(
            name: "require_auth",
            takes: "only password",
            example: "password",
            meaning: "the login must use a clear-text password, which a server with TLS then gets unverified"
        )
        return URLOption(option) { (value, configuration) throws(LockError) in
            guard value == "password" else { throw option.invalidValue }
            configuration.requiresClearTextLogin = true
        } written: {
            $0.requiresClearTextLogin ? "password" : nil
        }
    }()

    package var currentPasswords: [String?] { serverNames.map { try? password(for: $0) } }

    package var attemptTimeout: Duration { connectTimeout }

    /// The server's timeout for a query of the handshake. It is shorter than the connect timeout, so that the server's
    /// error comes before the client gives up.
    var queryTimeout: Duration { connectTimeout * 4 / 5 }

    /// The TLS settings that `sslMode` and `certificates` amount to. As in libpq, the weaker modes verify the server
    /// only if there is something to verify it with.
    package var tls: ServerTLS? {
        get {
            guard sslMode != .disable else { return nil }
            var tls = certificates
            let verifies = sslMode == .verifyFull || tls.trustRoots != nil || !tls.fingerprints.isEmpty
            tls.verification = verifies ? .full : .disabledForTestsOnly
            tls.checksName = sslMode == .verifyFull
            tls.prefersP256 = true
            return tls
        }
        set {
            certificates = newValue ?? ServerTLS()
            (certificates.verification, certificates.checksName) = (.full, true)
            certificates.prefersP256 = false
        }
    }

    package var label: String { url(user: nil) }

    package var publicURL: String {
        // Some providers route connections by `options`, so it is a part of the address.
        let more = serverOptions.map { "\(query.isEmpty ? "?" : "&")options=\(PercentCoding.encode($0))" }
        // The default `sslmode=prefer` has to be written here: without it, `ca` and the like would mean verify-full.
        let isImplied = sslMode == .prefer && certificates.namesServer
        return url(user: credentials?.user ?? user) + query + (more ?? "") + (isImplied ? "&sslmode=prefer" : "")
    }

    /// The role that logs in. Without any, the server says that the user is missing.
    var role: String { credentials?.user ?? user ?? SystemUser.current?.name ?? "" }

    package func validate() throws(LockError) {
        try validateSettings()
        // libpq would take the name of the process's user. Then two users, such as root under cron, would not exclude
        // each other.
        guard database != nil || credentials?.user != nil || user != nil else {
            throw .invalid(
                "each user would lock in a database of their own; add the database: postgres://host/DATABASE"
            )
        }
    }

    /// Checks each setting. A program may still add missing ones.
    func validateSettings() throws(LockError) {
        try validateServers()
        try validateOptions()
        let texts = [credentials?.user, user, database, applicationName, serverOptions].compactMap(\.self)
        guard texts.allSatisfy({ !$0.utf8.contains(0) && $0.utf8.count <= 2_048 }) else {
            throw .invalid("the user, database, application_name and options have at most 2048 bytes, and no zero byte")
        }
        guard sslMode != .verifyCA || certificates.trustRoots != nil else {
            throw .invalid("sslmode=verify-ca needs a CA file (sslrootcert=…); or use verify-full")
        }
    }

    private func url(user: String?) -> String {
        let hosts = serverNames.map { name in
            guard case .unixSocket = name else { return PercentCoding.encode("\(name)", also: ":[]") }
            return "\(PercentCoding.encode(name.hostAndPort.host)):\(name.hostAndPort.port)"
        }
        let (user, path) = (
            user.map { PercentCoding.encode($0) + "@" }, database.map { "/" + PercentCoding.encode($0) }
        )
        return "postgres://\(user ?? "")\(hosts.joined(separator: ","))\(path ?? "")"
    }
}

extension PostgresConfiguration: DataLossConfiguration {
    package var hasExplicitGrace: Bool { restartGrace != Self.defaultRestartGrace }
    package var shortestPause: Duration { restartGrace ?? .zero }
}

extension ServerTLS {
    /// Whether these settings say which server to trust.
    var namesServer: Bool { trustRoots != nil || serverName != nil || !fingerprints.isEmpty }
}

extension ServerName {
    private static let socketPrefix = "/.s.PGSQL."

    /// A host, or the folder of a socket, as libpq takes them.
    init(host: String, port: Int) {
        self =
            host.isAbsolutePath
            ? .unixSocket("\(host)\(Self.socketPrefix)\(port)") : .host(.init(host: host, port: port))
    }

    /// The arguments of ``init(host:port:)``.
    var hostAndPort: (host: String, port: String) {
        switch self {
        case .host(let address): return (address.host, "\(address.port)")
        case .unixSocket(let path):
            let digits = path.utf8.reversed().prefix { $0 != UInt8(ascii: ".") }.count
            let folder = path.utf8.dropLast(digits + Self.socketPrefix.utf8.count)
            return (String(Substring(folder)), String(Substring(path.utf8.suffix(digits))))
        }
    }
}
