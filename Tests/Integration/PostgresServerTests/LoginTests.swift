import DistributedLocks
import Foundation
import InMemoryLogging
import Logging
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// Logins of the PostgreSQL client on real servers. TLS modes and authentication methods must work as in libpq. A
/// failure must name its cause without showing the password, and a rotated password must be picked up.
@Suite struct LoginTests {
    /// Logs in, and returns the authentication method, followed by " tls" if the connection is encrypted. `boundScram`
    /// is SCRAM with channel binding.
    private func login(_ server: some TestServer, as user: String = "app:sesame", _ query: String = "") async throws
        -> String
    {
        let url = "postgresql://\(user)@\(server.address)/shop?connect_timeout=30\(query.isEmpty ? "" : "&")\(query)"
        let connection = try await SQLConnection(
            PostgresConfiguration(url: url, fallbackPasswordVariable: nil) { _ in nil }
        )
        let tls = try await connection.run("SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()")
        return "\(connection.handle.method)\(tls == ["t"] ? " tls" : "")"
    }

    @Test(arguments: PostgresKind.allCases)
    func `Each sslmode and each method works as in libpq`(_ kind: PostgresKind) async throws {
        let (own, other) = (try await TestCertificates.make(names: ["DNS:db.test"]), try await TestCertificates.make())
        // Lines for pg_hba.conf. The user `bare` may connect only without TLS, and `secure` only with it.
        let rules = [
            "host all old all md5", "host all plain all password", "hostssl all \"Test client\" all cert",
            "hostssl all bare all reject", "hostnossl all secure all reject",
        ]
        try await TestPostgres.with(kind, .init(rules: rules, certificates: own)) { server in
            let roles = ["plain", "bare", "secure", "\"Test client\""].map { "CREATE USER \($0) PASSWORD 'sésame';" }
            try await server.schema.sql(
                roles.joined() + "SET password_encryption = md5; CREATE USER old PASSWORD 'sesame'"
            )
            let (root, wrongRoot) = (
                "sslrootcert=\(own.authority.certificate)", "sslrootcert=\(other.authority.certificate)"
            )
            for (user, query, expected) in [
                ("app:sesame", "", "boundScram tls"), ("app:sesame", "sslmode=disable", "scram"),
                ("app:sesame", "sslmode=allow", "scram"), ("secure:sésame", "sslmode=allow", "boundScram tls"),
                ("bare:sésame", "", "scram"), ("app:sesame", wrongRoot, "scram"),
                ("app:sesame", "sslmode=require&channel_binding=require", "boundScram tls"),
                ("app:sesame", "channel_binding=disable", "scram tls"),
                ("app:sesame", "sslmode=verify-ca&\(root)", "boundScram tls"),
                ("app:sesame", "sslmode=verify-full&\(root)&server-name=db.test", "boundScram tls"),
                ("app:sesame", "sslmode=require&host=\(server.folder.path)", "scram"),
                ("old:sesame", "", "md5 tls"), ("plain:sésame", "", "clearText tls"),
                ("plain:sésame", "require_auth=password", "clearText tls"),
                ("Test%20client", "sslcert=\(own.client.certificate)&sslkey=\(own.client.key)", "none tls"),
            ] {
                #expect(try await login(server, as: user, query) == expected, "\(user) \(query)")
            }
            for (user, query, kind, words) in [
                ("app:sesame", "sslmode=verify-full&\(root)", "unreachable", "but for db.test"),
                ("app:sesame", "sslmode=verify-full", "unreachable", "not trusted"),
                ("app:sesame", "sslmode=verify-ca&\(wrongRoot)", "unreachable", "not trusted"),
                ("app:sesame", "sslmode=require&\(wrongRoot)", "unreachable", "not trusted"),
                ("bare:sésame", "sslmode=require", "denied", "pg_hba.conf"),
                ("app:sesame", "require_auth=password", "denied", "SCRAM"),
                ("admin", "require_auth=password", "denied", "no password"),
                ("old:sesame", "channel_binding=require", "denied", "MD5"),
                ("admin", "channel_binding=require", "denied", "no password"),
            ] {
                await expectError(kind, saying: words) { try await login(server, as: user, query) }
            }
            try await expectHandOver(
                of: { try PostgresStore("postgres://app:sesame@\(server.address)/shop?ssl=true") },
                after: {}
            )
        }
    }

    @Test(arguments: [["-sha384"], ["-sha512", "-sigopt", "rsa_padding_mode:pss"]])
    func `Channel binding uses the hash of the certificate's signature`(_ signature: [String]) async throws {
        let tls = try await TestCertificates.make()
        let command = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-noenc", "-subj", "/CN=db"] + signature
        try await blocking {
            try ChildProgram.run(command + ["-keyout", tls.server.key, "-out", tls.server.certificate])
        }
        try await TestPostgres.with(.system, .init(certificates: tls)) { server async throws in
            #expect(try await login(server, "channel_binding=require") == "boundScram tls")
        }
    }

    @Test(arguments: [["ec", "-pkeyopt", "ec_paramgen_curve:P-521"], ["ed25519"], ["rsa-pss"]])
    func `An unusual TLS key works, or is named as the cause of the failure`(_ key: [String]) async throws {
        let tls = try await TestCertificates.make()
        let command = ["openssl", "req", "-x509", "-noenc", "-subj", "/CN=db", "-newkey"] + key
        try await blocking {
            try ChildProgram.run(command + ["-keyout", tls.server.key, "-out", tls.server.certificate])
        }
        try await TestPostgres.with(.system, .init(settings: ["ssl_ecdh_curve = secp521r1"], certificates: tls)) {
            server in
            let how = try await login(server)
            guard key == ["rsa-pss"] else { return #expect(how.hasSuffix("tls")) }
            await expectError("unreachable", saying: "not RSA-PSS") { try await login(server, "sslmode=require") }
            let log = InMemoryLogHandler()
            let store = try PostgresStore(
                "postgres://app:sesame@\(server.address)/shop",
                logger: Logger(label: "test") { _ in log }
            )
            _ = try await closing(LockService(store)) { try await $0.list() }
            await waitForLogMessages()
            #expect(log.entries.count { $0.level == .warning && "\($0.message)".contains("without TLS") } == 1)
        }
    }

    @Test(arguments: [false, true])
    func `Requests get a denial without a login each, and a new password is tried`(hasDeadHost: Bool) async throws {
        let (schema, folder) = (try await TestSchema.new(), TemporaryFolder())
        let (role, path) = (schema.name, try folder.file("secret", "wrong"))
        let token = String(repeating: "t", count: 7_000)
        try await schema.sql("CREATE USER \(role) PASSWORD '\(token)' IN ROLE app")
        let hosts = schema.server.address + (hasDeadHost ? ",\(PercentCoding.encode(folder.path))" : "")
        let url = "postgres://\(role)@\(hosts)/shop?lock-schema=\(role)&password-file=\(path)"
        try await closing(LockService(try PostgresStore(url))) { service in
            for _ in 0..<12 { await expectError(hasDeadHost ? "unreachable" : "denied") { try await service.list() } }
            // The server's log must have fewer failed logins than the 12 requests, but at least one retry.
            #expect((2...9).contains(schema.server.log.ranges(of: "failed for user \"\(role)\"").count))
            _ = try folder.file("secret", token)
            try await waitForSuccess(of: "the login") { try await service.list() }
        }
    }

    @Test func `A failed login says what to do, and shows no password`() async throws {
        let server = try await TestPostgres.shared()
        try await TestPooler.with(server) { pooler in
            for entry in [server, pooler] as [any TestServer] {
                for (user, query, kind, words) in [
                    ("app:hunter2", "", "denied", "check the user and the password"),
                    ("app:hunter²", "", "denied", "NFKC"),
                    ("app", "", "denied", "PGPASSWORD"),
                    ("app:sesame", "dbname=none", "storeFailed", "name an existing database"),
                    ("app:sesame", "sslmode=require", "unreachable", "no TLS"),
                    ("app:sesame", "options=-c%20nonsense%3D1", "storeFailed", "PGOPTIONS"),
                ] {
                    let text = await expectError(kind, saying: words) { try await login(entry, as: user, query) }
                    #expect(!text.contains("hunter2") && !text.contains("sesame"))
                }
            }
        }
    }

    @Test func `A rotated password in a passfile is read at the next login`() async throws {
        let prefix = "*:*:shop:*:"
        let (schema, folder) = (try await TestSchema.new(), TemporaryFolder())
        let (role, path) = (schema.name, try folder.file("secret", "\(prefix)first\n"))
        try await schema.sql("CREATE USER \(role) PASSWORD 'first' IN ROLE app")
        let url = "postgres://\(role)@\(schema.server.address)/shop?lock-schema=\(schema.name)&passfile=\(path)"
        try await expectHandOver(of: { try PostgresStore(url) }) {
            _ = try folder.file("secret", "\(prefix)second\n")
            try await schema.sql("ALTER USER \(role) PASSWORD 'second'")
            try await schema.sql(
                "SELECT pg_terminate_backend(pid, 20000) FROM pg_stat_activity WHERE usename = '\(role)'"
            )
        }
    }

    @Test func `A client waits for a server with too many connections`() async throws {
        let schema = try await TestSchema.new()
        try await schema.sql("CREATE USER \(schema.name) PASSWORD 'sesame' CONNECTION LIMIT 1 IN ROLE app")
        try await schema.withServices(at: schema.url(as: schema.name)) { first, second in
            let lease = try await first.lock("a").expectFree()
            await expectError("unreachable", saying: "use a pooler", "[code 53300]") {
                try await second.lock("a").tryAcquire()
            }
            let waiter = Task { try await second.lock("a").acquire() }
            await first.close()
            try await waiter.turn(after: lease)
        }
    }
}
