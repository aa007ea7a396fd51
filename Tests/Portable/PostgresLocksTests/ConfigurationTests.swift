import DistributedLocks
import Foundation
import NIOCore
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks

/// How the PostgreSQL store reads URLs, connection strings, `PG…` variables and pgpass. They mean what they mean to
/// libpq, a setting that cannot be obeyed safely is refused, and no error or public URL shows the password ("hunter2").
/// `OWN` stands for the store's own password variable.
@Suite struct ConfigurationTests {
    private func read(_ url: String, _ variables: [String: String] = [:]) throws -> PostgresConfiguration {
        try PostgresConfiguration(url: url, fallbackPasswordVariable: "OWN") {
            variables[$0] ?? ($0 == "HOME" ? "/nonexistent" : nil)
        }
    }

    @Test(arguments: [
        (
            "postgresql://u:p@db/shop?sslmode=require&channel_binding=require",
            "u@db:5432/shop?sslmode=require&channel_binding=require"
        ),
        (
            "postgres://postgres.abc:p@db:6543/postgres?pgbouncer=true&schema=public",
            "postgres.abc@db:6543/postgres?pooler=transaction"
        ),
        ("postgres://a:1,[::1],b:3/x?target_session_attrs=read-write", "a:1,[::1]:5432,b:3/x"),
        ("postgres://a:1/x?target_session_attrs=standby&krbsrvname=pg&ssl_max_protocol_version=TLSv1.3", "a:1/x"),
        ("jdbc:postgresql://a:1/x?targetServerType=primary&loginTimeout=5&ssl=false", "a:1/x"),
        ("postgres://a/x?port=1&port=2", "a:2/x"),
        ("postgres:///x?host=/run/pg&port=7", "%2Frun%2Fpg:7/x"),
        ("postgres://u@a/x?host=b,c&port=9&user=v%40w&dbname=y%20z&password=p", "v%40w@b:9,c:9/y%20z"),
        ("postgres://db?ssl=true&connect_timeout=10", "db:5432?sslmode=require&connect-timeout=10s"),
        ("postgres://db?options=endpoint%3Dep-1", "db:5432?options=endpoint%3Dep-1"),
        ("postgres://db?sslrootcert=system", "db:5432?sslmode=verify-full"),
        ("postgres://db?ca=/ca", "db:5432?sslmode=verify-full&ca=/ca"),
        ("postgres://db?sslrootcert=/ca", "db:5432?ca=/ca&sslmode=prefer"),
        ("postgres://db?sslrootcert=/ca&sslmode=disable", "db:5432?sslmode=disable"),
        ("postgres://u:@db/x?", "u@db:5432/x"),
        ("postgres://db?sslmode=no-verify&", "db:5432?sslmode=require"),
        ("postgres://db?sslmode=require&sslaccept=strict&socket_timeout=5", "db:5432?sslmode=verify-full"),
        ("postgresql+psycopg://u:p@db/x?serverVersion=16&charset=utf8", "u@db:5432/x"),
        ("jdbc:postgresql://db/x?user=a+b&ssl=true&currentSchema=s", "a%20b@db:5432/x?sslmode=verify-full"),
        ("postgres://db?require_auth=password", "db:5432?require_auth=password"),
        ("postgres://db?max_protocol_version=latest&sslkeylogfile=/dev/null&gssdelegation=0", "db:5432"),
        ("postgres://db?sslmode=require&uselibpqcompat=true&x-migrations-table=v", "db:5432?sslmode=require"),
        ("host=db TimeZone=Europe/Berlin pool_max_conns=4", "db:5432"),
        ("host=a port = 7  dbname='x y' host=b,c user=u password=p lock-schema=s", "u@b:7,c:7/x%20y?lock-schema=s"),
    ])
    func `A URL means what it means in libpq, and is written back without its password`(_ url: String, _ rest: String)
        throws
    {
        #expect(try read(url).publicURL == "postgres://\(rest)")
        #expect(try read("postgres://\(rest)").publicURL == "postgres://\(rest)")
    }

    @Test func `PG variables fill in what the URL leaves out`() throws {
        var variables = [
            "PGHOST": "h", "PGPORT": "1", "PGUSER": "u", "PGDATABASE": "d", "PGSSLMODE": "require", "PGPASSWORD": "pg",
        ]
        #expect(try read("postgres://", variables).publicURL == "postgres://u@h:1/d?sslmode=require")
        #expect(try read("postgres://i:2/e?sslmode=allow", variables).publicURL == "postgres://u@i:2/e?sslmode=allow")
        #expect(try read("postgres://", variables).credentials?.password == "pg")
        variables["OWN"] = "own"
        #expect(try read("postgres://", variables).credentials?.password == "own")
        let written = try read("postgres://?password=hunter2", variables)
        #expect(written.credentials?.password == "hunter2" && written.hasWrittenPassword)
        #expect(!Secret.shown(written).contains("hunter2"))
    }

    @Test(arguments: [
        ("db?hostaddr=10.0.0.1", "hostaddr"), ("db?sslmode=verify-ca", "sslrootcert"),
        ("db?sslrootcrt=x", "sslrootcert?"),
        ("db?sslrootcert=system&sslmode=require", "verify-full"),
        ("a,b,c?port=1,2", "one for each"), ("db:x", "port"), ("db/%zz", "hexadecimal"),
        ("db?connect_timeout=x", "seconds"),
        ("db?lock-schema=a%22b", "lock-schema"), ("db?ssl=maybe", "sslmode"), ("[]", "IPv6"),
        ("db?sslfactory=any", "sslfactory"), ("db?require_auth=md5", "require_auth can only be password"),
        ("db?oauth_scope=x", "oauth_scope is not supported"), ("db?sslpassword=x", "sslpassword is not supported"),
    ])
    func `The error for an invalid URL names the mistake, but not the password`(_ rest: String, _ words: String) async {
        #expect(
            await !expectError("invalid", saying: words) { try read("postgres://u:hunter2@\(rest)") }.contains(
                "hunter2"
            )
        )
    }

    @Test func `PGSERVICE is refused, since it may name another server`() async {
        await expectError("invalid", saying: "PGSERVICE") {
            try read("postgres://u@db:1/x?sslmode=require", ["PGSERVICE": "prod"])
        }
    }

    @Test(arguments: [
        ("postgres://u:a#b?c@db", "a#b?c"), (#"host=db password='a b\'&%\\'"#, #"a b'&%\"#),
        (#"password=a\ b;c=@ host=db"#, "a b;c=@"), ("jdbc:postgresql://db/?password=a+b%2B", "a b+"),
    ])
    func `A password is unescaped by the rules of its kind of connection string`(_ text: String, _ password: String)
        throws
    {
        #expect(try read(text).credentials?.password == password && read(text).label == "postgres://db:5432")
    }

    @Test(arguments: [
        "host=db password='hunter2", "password=a hunter2", "host=db user=u,password=hunter2",
        "host=db password= sslmode=require", "user=u;password=hunter2",
        "host=db dbname= password=hunter2",
        "postgres://db:1?password=a@hunter2", "dbname=postgres://u:hunter2@db", "host=db user= password=hunter2",
    ])
    func `A connection string that would leak its password is refused`(_ text: String) async {
        #expect(await !expectError("invalid") { try read(text) }.contains("hunter2"))
    }

    /// `dlock run` shares its environment with the command that it runs under the lock, which may use PostgreSQL too.
    @Test func `PG variables that are meant for the locked command are ignored`() throws {
        let url = "postgres://u@db:1/x?sslmode=verify-full"
        let readOnly = "-c  default_transaction_read_only=on"
        let variables = ["PGSERVICE": "prod", "PGSSLCERT": "/nonexistent", "PGOPTIONS": readOnly]
        #expect(try read(url, variables) == read(url))
        #expect(try read(url, ["PGOPTIONS": readOnly + " -c role=app"]).serverOptions == "-c role=app")
    }

    @Test(arguments: [
        ("u@db/x", "PGPORT"), ("/x?host=/tmp", "PGPORT"), ("u@db", "PGDATABASE"), ("db", "PGDATABASE"),
        ("db", "PGUSER"),
    ])
    func `A PG variable that would select the port or database of a named host is refused`(
        _ rest: String,
        _ variable: String
    ) async {
        await expectError("invalid", saying: variable) { try read("postgres://" + rest, [variable: "7"]) }
    }

    @Test(arguments: [
        ("u@db:1/x", "PGPORT", "7"), ("u@db/x", "PGPORT", "5432"), ("u@db/x", "PGDATABASE", "y"),
        ("u@db", "PGDATABASE", "u"), ("u@db", "PGUSER", "v"),
    ])
    func `A PG variable that leaves the locks where they are is accepted`(
        _ rest: String,
        _ variable: String,
        _ value: String
    ) throws {
        let (plain, completed) = (try read("postgres://" + rest), try read("postgres://" + rest, [variable: value]))
        #expect(completed.serverNames == plain.serverNames)
        #expect(completed.database ?? completed.user == plain.database ?? plain.user)
    }

    @Test(arguments: ["postgres://db", "postgres://", "host=db password=p"])
    func `A store whose database would depend on the user of the process is refused`(_ url: String) async throws {
        var configuration = try read(url)
        await expectError("invalid", saying: "add the database") { [configuration] in try PostgresStore(configuration) }
        configuration.user = "app"
        try configuration.validate()
    }

    @Test func `Without HOME, pgpass is looked up in the home folder from the user database`() throws {
        let home = getpwuid(geteuid()).map { String(cString: $0.pointee.pw_dir) + "/.pgpass" }
        #expect(try read("postgres://db?sslmode=disable", ["HOME": ""]).passwordFile == home)
    }

    @Test func `A revocation list that libpq would obey is refused`() async throws {
        let home = TemporaryFolder()
        try FileManager.default.createDirectory(atPath: home.file(".postgresql"), withIntermediateDirectories: true)
        _ = try home.file(".postgresql/root.crl", "")
        await expectError("invalid", saying: "root.crl") {
            try read("postgres://db?sslrootcert=/ca", ["HOME": home.path])
        }
        for rest in ["db", "db?ca=/ca", "%2Ftmp?sslrootcert=/ca"] {
            _ = try read("postgres://" + rest, ["HOME": home.path])
        }
    }

    @Test func `The first matching line of pgpass gives the password, and the file must be private`() async throws {
        let home = TemporaryFolder()
        let lines = [
            "\u{FEFF}db:1:*:*:port", "# db:*:*:*:no", #"\*:*:*:*:no"#, #"\:\:1:*:*:u:a\:b\\"#, "localhost:*:u:u:socket",
            "*:*:x:u:any",
        ]
        func password(_ rest: String) throws -> String? {
            let configuration = try read("postgres://u@\(rest)", ["HOME": home.path])
            return try configuration.password(for: configuration.serverNames[0])
        }
        #expect(try password("db:1") == nil)
        _ = try home.file(".pgpass", lines.joined(separator: "\r\n"))
        #expect(
            try ["db:1/x", "[::1]/x", "%2Ftmp", "db/x", "db/y"].map(password) == [
                "port", #"a:b\"#, "socket", "any", nil,
            ]
        )
        _ = try home.file(".pgpass", lines[0], mode: 0o644)
        await expectError("invalid", saying: "chmod") { try password("db:1") }
    }

    @Test func `A configuration can be made from a host, user and password without a URL`() throws {
        let made = PostgresConfiguration(host: "::1", port: 6432, user: "app", password: "p@ss/%", database: "shop")
        #expect(made.publicURL == "postgres://app@[::1]:6432/shop")
        #expect(try made.password(for: made.serverNames[0]) == "p@ss/%")
        for (host, port) in [("", 5432), ("db1", 0), ("db 1", 5432)] {
            #expect(throws: LockError.self) { try PostgresStore(.init(host: host, port: port, user: "app")) }
        }
    }
}
