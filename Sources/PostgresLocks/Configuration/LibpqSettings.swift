import DistributedLocks
import NetworkSupport
import SystemCLibrary

/// Resolves the settings of a connection as libpq does, from a URL, the `PG*` variables and the files in the home
/// folder (https://www.postgresql.org/docs/current/libpq-connect.html).
///
/// An option of the URL wins over its other parts, and these over the variables. A setting that this driver lacks is
/// refused if ignoring it could select another server or weaken a check.
///
/// Below, "the command" is the program that runs under the lock. It shares the environment, and often the URL.
struct LibpqSettings {
    private static let variables = [
        "host": "PGHOST", "port": "PGPORT", "user": "PGUSER", "dbname": "PGDATABASE", "passfile": "PGPASSFILE",
        "options": "PGOPTIONS", "application_name": "PGAPPNAME", "connect_timeout": "PGCONNECT_TIMEOUT",
        "sslmode": "PGSSLMODE", "channel_binding": "PGCHANNELBINDING", "sslrootcert": "PGSSLROOTCERT",
        "sslcert": "PGSSLCERT", "sslkey": "PGSSLKEY", "require_auth": "PGREQUIREAUTH",
    ]

    /// Keywords that this driver lacks, or has only in part, with the values that it accepts. Any other is refused.
    private static let unsupported: [(name: String, variable: String, allowed: [String])] = [
        ("service", "PGSERVICE", []), ("hostaddr", "PGHOSTADDR", []),
        ("requirepeer", "PGREQUIREPEER", []), ("sslcrl", "PGSSLCRL", []), ("sslcrldir", "PGSSLCRLDIR", []),
        ("requiressl", "PGREQUIRESSL", ["0"]), ("sslcertmode", "PGSSLCERTMODE", ["allow"]),
        ("gssencmode", "PGGSSENCMODE", ["disable", "prefer"]), ("require_auth", "PGREQUIREAUTH", ["password"]),
        ("ssl_min_protocol_version", "PGSSLMINPROTOCOLVERSION", ["TLSv1", "TLSv1.1", "TLSv1.2"]),
    ]

    /// Keywords of logins and keys that this driver lacks. They have no variables.
    private static let unsupportedLogins = [
        "oauth_issuer", "oauth_client_id", "oauth_client_secret", "oauth_scope", "sslpassword",
    ]

    /// Keywords without effect here: tuning of libpq, and what ORMs and providers add for themselves. Locks always need
    /// the primary, so a choice of another server is meant for the command.
    private static let ignored = [
        "client_encoding", "fallback_application_name", "keepalives", "keepalives_count", "keepalives_idle",
        "keepalives_interval", "load_balance_hosts", "sslcompression", "sslnegotiation", "sslsni", "tcp_user_timeout",
        "connection_limit", "pool", "pool_timeout", "schema", "search_path", "supa", "charset", "serverVersion",
        "socket_timeout", "statement_cache_size", "prepared_statement_cache_size", "encoding", "prepared_statements",
        "ApplicationName", "connectTimeout", "currentSchema", "prepareThreshold", "reWriteBatchedInserts",
        "socketTimeout", "stringtype", "tcpKeepAlive", "loginTimeout", "targetServerType", "target_session_attrs",
        "krbsrvname", "ssl_max_protocol_version", "min_protocol_version", "max_protocol_version", "sslkeylogfile",
        "gssdelegation", "uselibpqcompat", "TimeZone", "timezone", "statement_timeout", "binary_parameters",
        "default_query_exec_mode", "statement_cache_capacity", "pool_max_conns", "pool_min_conns",
        "pool_max_conn_lifetime", "pool_max_conn_idle_time", "pool_health_check_period", "x-migrations-table",
        "x-migrations-table-quoted", "x-statement-timeout", "x-multi-statement", "x-multi-statement-max-size",
    ]

    static let names =
        variables.keys.sorted() + unsupported.map(\.name) + unsupportedLogins + ignored
        + ["password", "pgbouncer", "ssl", "sslaccept"]
    /// The default folders of the server's socket: that of Linux distributions, and that of other builds.
    static let socketFolders = ["/var/run/postgresql", "/tmp"]

    /// The settings, by keyword.
    var values: [String: String]

    init(_ text: String, _ environment: (String) -> String?) throws(LockError) {
        let url = try ServerURL<PostgresConfiguration>(ConnectionString.url(text))
        values = url.options
        guard let database = PercentCoding.decode(Substring(url.path.utf8.dropFirst())) else {
            throw Self.badPercentEncoding
        }
        let (hosts, ports) = try Self.split(url.servers)
        let parts = ["user": url.user, "password": url.password, "dbname": database, "host": hosts, "port": ports]
        for (name, value) in parts { setDefault(name, value) }
        try readAliases()
        try refuseUnsupported(environment)
        try fillIn(from: environment)
        if values["sslmode"] == "no-verify" { values["sslmode"] = "require" }
        if let text = values["connect_timeout"] {
            guard let seconds = Int(text) else { throw .invalid("connect_timeout takes a number of seconds") }
            if seconds > 0 { setDefault("connect-timeout", "\(min(seconds, 86_400))s") }
        }
        // systemd sets no HOME for root's units.
        let home = environment("HOME").flatMap { $0.isEmpty ? nil : $0 } ?? SystemUser.current?.home
        setDefault("passfile", home.map { "\($0)/.pgpass" })
        try findCertificates(home: home)
    }

    /// Translates the options of other drivers into ours.
    private mutating func readAliases() throws(LockError) {
        switch values["sslaccept"] {
        case nil, "accept_invalid_certs": break
        case "strict": if values["sslmode"] != "disable" { values["sslmode"] = "verify-full" }
        default: throw .invalid("sslaccept takes strict or accept_invalid_certs")
        }
        switch values["ssl"] {
        // As in JDBC, false leaves the choice to sslmode.
        case nil, "false": break
        case "true", "require": setDefault("sslmode", "require")
        default: throw .invalid("ssl takes only true or false; use sslmode")
        }
        if values["pgbouncer"] == "true" { setDefault("pooler", "transaction") }
        // As for the other stores, these options imply that the server is verified.
        if ["ca", "server-name", "fingerprint"].contains(where: values.keys.contains) {
            setDefault("sslmode", "verify-full")
        }
    }

    private func refuseUnsupported(_ environment: (String) -> String?) throws(LockError) {
        if let name = Self.unsupportedLogins.first(where: values.keys.contains) {
            throw .invalid("\(name) is not supported; log in with a password, or a key without a passphrase")
        }
        for (name, variable, allowed) in Self.unsupported {
            guard let value = values[name] ?? environment(variable), !value.isEmpty, !allowed.contains(value) else {
                continue
            }
            let limit = allowed.isEmpty ? "is not supported" : "can only be \(allowed.joined(separator: " or "))"
            guard values[name] == nil else { throw .invalid("\(name) \(limit); leave it out") }
            guard name == "service" else { throw .invalid("\(variable) \(limit); unset it") }
            // Beside a complete URL, PGSERVICE is meant for the command. With any other sslmode, the service could name
            // a CA that adds a check.
            guard ["host", "port", "user", "dbname"].allSatisfy(values.keys.contains),
                ["disable", "verify-ca", "verify-full"].contains(values["sslmode"])
            else {
                throw .invalid(
                    "\(variable) \(limit); unset it, or give the URL a user, host, port, database, and sslmode=verify-full or disable"
                )
            }
        }
    }

    /// Takes missing settings from the `PG*` variables.
    private mutating func fillIn(from environment: (String) -> String?) throws(LockError) {
        let written = values
        for (name, variable) in Self.variables { setDefault(name, environment(variable)) }
        if let name = values["dbname"]?.filter({ $0 != " " }), name.contains("://") || name.contains("password=") {
            let place = written["dbname"] == nil ? "PGDATABASE" : "dbname"
            throw .invalid("\(place) takes the name of a database, not a connection string")
        }
        if written["options"] == nil { values["options"] = values["options"].flatMap(Self.withoutReadOnly) }
        if written["host"] != nil { try refuseOtherAddress(than: written) }
    }

    /// Refuses a variable that moves the locks of a URL to another port or database. It may be meant for the locked
    /// command, and the processes that lack it would not be excluded.
    private func refuseOtherAddress(than written: [String: String]) throws(LockError) {
        func port(in settings: [String: String]) -> String { settings["port"] ?? "\(PostgresConfiguration.usualPort)" }
        func database(in settings: [String: String]) -> String? { settings["dbname"] ?? settings["user"] }
        func refusal(of variable: String, part: String) -> LockError {
            .invalid(
                "the URL names a host, but \(variable) would choose the \(part) of the locks; add the \(part) to the URL"
            )
        }
        if port(in: values) != port(in: written) { throw refusal(of: "PGPORT", part: "port") }
        if database(in: values) != database(in: written) {
            throw refusal(of: values["dbname"] == nil ? "PGUSER" : "PGDATABASE", part: "database")
        }
    }

    /// A lock has to write, so a read-only `PGOPTIONS` can only be meant for the command.
    private static func withoutReadOnly(_ options: String) -> String? {
        var words: [Substring] = []
        for word in options.split(separator: " ", omittingEmptySubsequences: false) {
            let setting = word.lowercased().replacing("-", with: "_")
            if !["on", "true", "yes", "1"].contains(where: { setting.hasSuffix("transaction_read_only=" + $0) }) {
                words.append(word)
            } else if let flag = words.lastIndex(where: { !$0.isEmpty }), words[flag] == "-c" {
                words.removeSubrange(flag...)
            }
        }
        return words.isEmpty ? nil : words.joined(separator: " ")
    }

    /// The servers, in their order.
    func servers() throws(LockError) -> [ServerName] {
        let (hosts, ports) = (Self.list(values["host"] ?? ""), Self.list(values["port"] ?? ""))
        guard ports.count == 1 || ports.count == hosts.count else {
            throw .invalid("give one port for all PostgreSQL hosts, or one for each")
        }
        return try hosts.indices.map { (index) throws(LockError) in
            let text = ports[ports.count == 1 ? 0 : index]
            guard let port = text.isEmpty ? PostgresConfiguration.usualPort : decimal(text[...]) else {
                throw .invalid("the port of a PostgreSQL server is a number; a user and password go before an @")
            }
            let host = hosts[index].isEmpty ? Self.socketFolders.first { access($0, F_OK) == 0 } : hosts[index]
            return ServerName(host: host ?? "localhost", port: port)
        }
    }

    private mutating func setDefault(_ name: String, _ value: String?) {
        if values[name] == nil, value?.isEmpty == false { values[name] = value }
    }

    /// Maps libpq's certificate options and default files to `ca`, `cert` and `key`, the options that all stores share.
    private mutating func findCertificates(home: String?) throws(LockError) {
        func file(_ name: String) -> String? {
            home.map { "\($0)/.postgresql/\(name)" }.flatMap { access($0, F_OK) == 0 ? $0 : nil }
        }
        if values["sslrootcert"] == "system" {
            setDefault("sslmode", "verify-full")
            guard values["sslmode"] == "verify-full" else {
                throw .invalid("sslrootcert=system needs sslmode=verify-full")
            }
        } else if values["fingerprint"] == nil, values["ca"] == nil {
            values["ca"] = values["sslrootcert"] ?? file("root.crt")
            if values["ca"] != nil, values["sslmode"] != "disable", let list = file("root.crl"),
                try servers().contains(where: { if case .host = $0 { true } else { false } })
            {
                throw .invalid(
                    "the revocation list \(list) is not supported; to connect without it, use ca= or fingerprint="
                )
            }
        }
        // Containers name a missing file to keep libpq from reading the default one.
        let isOff = values["sslcert"].map { access($0, F_OK) != 0 && errno == ENOENT }
        if isOff != true { setDefault("cert", values["sslcert"] ?? file("postgresql.crt")) }
        if values["cert"] != nil { setDefault("key", values["sslkey"] ?? file("postgresql.key")) }
        guard values["sslmode"] == "disable" else { return }
        for name in ["ca", "cert", "key", "server-name", "fingerprint"] { values[name] = nil }
    }

    /// Turns `a:1,[::1]:2` into `a,::1` and `1,2`.
    private static func split(_ servers: Substring) throws(LockError) -> (hosts: String, ports: String) {
        var (hosts, ports): ([String], [String]) = ([], [])
        for server in list(String(servers)).map(\.unicodeScalars) {
            let bracket = server.first == "[" ? server.firstIndex(of: "]") : nil
            let host = server[..<(server[(bracket ?? server.startIndex)...].firstIndex(of: ":") ?? server.endIndex)]
            let bare = bracket != nil && host.last == "]" ? host.dropFirst().dropLast() : host
            guard let name = PercentCoding.decode(Substring(bare)) else { throw badPercentEncoding }
            guard bracket == nil || !name.isEmpty else { throw .invalid("the IPv6 address between [ and ] is empty") }
            hosts.append(name)
            ports.append(String(server[host.endIndex...].dropFirst()))
        }
        return (hosts.joined(separator: ","), ports.joined(separator: ","))
    }

    private static func list(_ text: String) -> [String] {
        text.unicodeScalars.split(separator: ",", omittingEmptySubsequences: false).map { String($0) }
    }

    private static let badPercentEncoding = LockError.invalid(
        "in the host and database of a PostgreSQL URL, % is followed by two hexadecimal digits; % itself is %25"
    )
}
