import Foundation
import TestSupport

/// A real PgBouncer before a ``TestPostgres``. It has its stock settings, unless a test names others.
struct TestPooler: TestServer {
    /// Successive transactions get different server processes, as they do in a busy pool.
    static let rotation = ["default_pool_size = 3", "server_round_robin = 1"]

    let process: ServerProcess
    private let program: String
    private let settings: [String]

    private init(_ program: String, _ server: TestPostgres, settings: [String]) throws {
        process = try ServerProcess(hasTLS: false, disk: nil)
        self.program = program
        self.settings = settings
        try configure(for: server)
        try launch()
    }

    static func with(
        _ server: TestPostgres,
        mode: String = "transaction",
        settings: [String] = [],
        _ body: (TestPooler) async throws -> Void
    )
        async throws
    {
        guard let program = PackageRoot.searchPath("pgbouncer").first(where: FileManager.default.isExecutableFile)
        else {
            try skipTest("needs pgbouncer: run scripts/test")
        }
        let pooler = try await onFreePorts {
            try await blocking { try TestPooler(program, server, settings: ["pool_mode = \(mode)"] + settings) }
        }
        try await withCleanup(pooler.kill) { try await body(pooler) }
    }

    /// Writes the configuration. A running pooler reads it on `RELOAD`.
    func configure(for server: TestPostgres) throws {
        let users = try folder.file("users", "\"app\" \"\(PostgresKind.passwordHash)\"\n")
        let lines = [
            "[databases]",
            "shop = host=127.0.0.1 port=\(server.port)",
            "[pgbouncer]",
            "listen_addr = 127.0.0.1",
            "listen_port = \(port)",
            "unix_socket_dir =",
            "auth_type = scram-sha-256",
            "auth_file = \(users)",
            "admin_users = app",
        ]
        _ = try folder.file("pgbouncer.ini", (lines + settings).joined(separator: "\n"))
        try Unprivileged.own(folder.path)
    }

    /// Kills it, and starts it again.
    func restart() async throws {
        try await kill()
        try await blocking { try launch() }
    }

    /// Runs a command of the admin console. Returns a line `column|value` for each field.
    @discardableResult
    func console(_ command: String) async throws -> String {
        let words = try psql(command) + ["--output=\(folder.file("answer"))"]
        try await blocking { try ChildProgram.run(words) }
        return folder.text("answer")
    }

    /// Sends `PAUSE`, and leaves the console once that is in effect: in session mode, the answer waits for all clients.
    func pauseDatabase() async throws {
        let output = try Descriptors.appending(to: folder.file("pause"))
        defer { close(output) }
        let client = try ChildProgram(try psql("PAUSE shop"), output: output, errors: output)
        defer { client.end(.now) }
        try await waitUntil("the pause", details: { folder.text("pause") }) {
            try await console("SHOW DATABASES").contains("paused|1")
        }
        try await waitUntil("the end of earlier logins") { try await !console("SHOW SERVERS").contains("state|new") }
    }

    /// Whether a login to the server has failed, after which the pooler waits for `server_login_retry`.
    var hasFailedLogin: Bool { log.contains("connect failed") || log.contains("login failed") }

    private func psql(_ command: String) throws -> [String] {
        let url = "postgres://app:\(PostgresKind.password)@\(address)/pgbouncer"
        return [
            "env", "-i", "\(try PostgresKind.system.programs)/psql", "--no-psqlrc", "--no-align", "--expanded", url,
            "--command=\(command)",
        ]
    }

    private func launch() throws {
        let earlier = log.utf8.count
        try process.launch(Unprivileged.words + [program, folder.file("pgbouncer.ini")])
        try process.wait { String(decoding: log.utf8.dropFirst(earlier), as: UTF8.self).contains("process up") }
    }
}
