import Foundation
import TestSupport

/// A real PgBouncer before a ``TestPostgres``.
struct TestPooler: TestServer {
    let process: ServerProcess

    private init(_ program: String, _ server: TestPostgres, mode: String, size: Int?) throws {
        process = try ServerProcess(hasTLS: false, disk: nil)
        let users = try folder.file("users", "\"app\" \"\(PostgresKind.passwordHash)\"\n")
        let settings = """
            [databases]
            shop = host=127.0.0.1 port=\(server.port)
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = \(port)
            unix_socket_dir =
            auth_type = scram-sha-256
            auth_file = \(users)
            pool_mode = \(mode)
            default_pool_size = \(size ?? (mode == "session" ? 20 : 3))
            server_round_robin = 1
            server_login_retry = 1
            """
        let path = try folder.file("pgbouncer.ini", settings)
        try Unprivileged.own(folder.path)
        try process.launch(Unprivileged.words + [program, path])
        try process.wait { log.contains("process up") }
    }

    static func with(
        _ server: TestPostgres,
        mode: String = "transaction",
        size: Int? = nil,
        _ body: (TestPooler) async throws -> Void
    )
        async throws
    {
        guard let program = PackageRoot.searchPath("pgbouncer").first(where: FileManager.default.isExecutableFile)
        else {
            try skipTest("needs pgbouncer: run scripts/test")
        }
        let pooler = try await onFreePorts {
            try await blocking { try TestPooler(program, server, mode: mode, size: size) }
        }
        try await withCleanup(pooler.kill) { try await body(pooler) }
    }
}
