import DistributedLocks
import NetworkSupport
import SystemCLibrary

/// The keywords of a connection (https://www.postgresql.org/docs/current/libpq-connect.html).
///
/// An option of the URL wins over its other parts, and these over the `PG*` variables.
struct LibpqSettings {
    private static let variables = [
        "host": "PGHOST", "port": "PGPORT", "user": "PGUSER", "dbname": "PGDATABASE", "passfile": "PGPASSFILE",
        "options": "PGOPTIONS", "application_name": "PGAPPNAME", "connect_timeout": "PGCONNECT_TIMEOUT",
        "sslmode": "PGSSLMODE", "channel_binding": "PGCHANNELBINDING", "sslrootcert": "PGSSLROOTCERT",
        "sslcert": "PGSSLCERT", "sslkey": "PGSSLKEY",
    ]

    /// Keywords that this driver lacks, with their harmless values. To ignore another value would lead to another
    /// server, or weaken a check.
    private static let limited: [(name: String, variable: String, allowed: [String])] = [
        ("service", "PGSERVICE", []), ("hostaddr", "PGHOSTADDR", []), ("require_auth", "PGREQUIREAUTH", []),
        ("requirepeer", "PGREQUIREPEER", []), ("sslcrl", "PGSSLCRL", []), ("sslcrldir", "PGSSLCRLDIR", []),
        ("requiressl", "PGREQUIRESSL", ["0"]), ("sslcertmode", "PGSSLCERTMODE", ["allow"]),
        ("gssencmode", "PGGSSENCMODE", ["disable", "prefer"]),
        ("ssl_min_protocol_version", "PGSSLMINPROTOCOLVERSION", ["TLSv1", "TLSv1.1", "TLSv1.2"]),
        ("target_session_attrs", "PGTARGETSESSIONATTRS", ["any", "read-write", "primary", "prefer-standby"]),
    ]

    /// Tuning of libpq, and what ORMs and providers add for themselves.
    private static let ignored = [
        "client_encoding", "fallback_application_name", "keepalives", "keepalives_count", "keepalives_idle",
        "keepalives_interval", "load_balance_hosts", "sslcompression", "sslnegotiation", "sslsni", "tcp_user_timeout",
        "connection_limit", "pool", "pool_timeout", "schema", "search_path", "supa",
    ]

    static let names = variables.keys.sorted() + limited.map(\.name) + ignored + ["password", "pgbouncer", "ssl"]
    /// Where the packages of Linux distributions, and where other builds, have their socket.
    static let socketFolders = ["/var/run/postgresql", "/tmp"]

    var values: [String: String]

    init(_ url: ServerURL<PostgresConfiguration>, _ environment: (String) -> String?) throws(LockError) {
        values = url.options
        guard let database = PercentCoding.decode(Substring(url.path.utf8.dropFirst())) else { throw Self.badCode }
        let (hosts, ports) = try Self.split(url.servers)
        let parts = ["user": url.user, "password": url.password, "dbname": database, "host": hosts, "port": ports]
        for (name, value) in parts { setDefault(name, value) }
        if let ssl = values["ssl"] {
            guard ssl == "true" else { throw .invalid("ssl takes only true; use sslmode") }
            setDefault("sslmode", "require")
        }
        if values["pgbouncer"] == "true" { setDefault("pooler", "transaction") }
        // These mean what they mean for the other stores.
        if ["ca", "server-name", "fingerprint"].contains(where: values.keys.contains) {
            setDefault("sslmode", "verify-full")
        }
        for (name, variable) in Self.variables { setDefault(name, environment(variable)) }
        for (name, variable, allowed) in Self.limited {
            guard let value = values[name] ?? environment(variable), !value.isEmpty, !allowed.contains(value) else {
                continue
            }
            let limit = allowed.isEmpty ? "is not supported" : "can only be \(allowed.joined(separator: " or "))"
            throw .invalid(values[name] == nil ? "\(variable) \(limit); unset it" : "\(name) \(limit); leave it out")
        }
        if let text = values["connect_timeout"] {
            guard let seconds = Int(text) else { throw .invalid("connect_timeout takes a number of seconds") }
            if seconds > 0 { setDefault("connect-timeout", "\(min(seconds, 86_400))s") }
        }
        setDefault("passfile", environment("HOME").map { "\($0)/.pgpass" })
        try findCertificates(home: environment("HOME"))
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

    /// Gives the files of libpq the names that all stores have for them.
    private mutating func findCertificates(home: String?) throws(LockError) {
        func file(_ name: String) -> String? {
            home.map { "\($0)/.postgresql/\(name)" }.flatMap { access($0, F_OK) == 0 ? $0 : nil }
        }
        if values["sslrootcert"] == "system" {
            setDefault("sslmode", "verify-full")
            guard values["sslmode"] == "verify-full" else {
                throw .invalid("sslrootcert=system needs sslmode=verify-full")
            }
        } else if values["fingerprint"] == nil {
            setDefault("ca", values["sslrootcert"] ?? file("root.crt"))
        }
        setDefault("cert", values["sslcert"] ?? file("postgresql.crt"))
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
            guard let name = PercentCoding.decode(Substring(bare)) else { throw badCode }
            hosts.append(name)
            ports.append(String(server[host.endIndex...].dropFirst()))
        }
        return (hosts.joined(separator: ","), ports.joined(separator: ","))
    }

    private static func list(_ text: String) -> [String] {
        text.unicodeScalars.split(separator: ",", omittingEmptySubsequences: false).map { String($0) }
    }

    private static let badCode = LockError.invalid(
        "in the host and database of a PostgreSQL URL, % is followed by two hexadecimal digits; % itself is %25"
    )
}
