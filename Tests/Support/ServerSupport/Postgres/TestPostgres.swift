import Foundation
import Synchronization
import TestSupport

/// A real PostgreSQL server. `admin` needs no password; all others use SCRAM.
final class TestPostgres: TestServer {
    struct Options: Sendable {
        /// Lines of `postgresql.conf`.
        var settings: [String] = []
        /// Lines of `pg_hba.conf`, before the default ones.
        var rules: [String] = []
        var certificates: TestCertificates?
        /// Whether a client with TLS has to show a certificate of their authority.
        var needsClientCertificates = false
        var clock: FakeClock?
        var disk: SmallDisk?
        /// The port of the primary, for a standby.
        var primary: Int?
        /// The replication slot that a standby creates and uses.
        var slot: String?
    }

    let process: ServerProcess
    private let installation: PostgresKind.Installation
    private let options: Options

    private init(_ installation: PostgresKind.Installation, _ options: Options) throws {
        (self.installation, self.options) = (installation, options)
        process = try ServerProcess(hasTLS: false, disk: options.disk)
        try copyData()
        try configure()
        try launch()
    }

    private func copyData() throws {
        let data = process.dataFolder
        if let primary = options.primary {
            let source = [
                "--host=127.0.0.1", "--port=\(primary)", "--username=admin", "--checkpoint=fast", "--no-sync",
            ]
            let slot = options.slot.map { ["--create-slot", "--slot=\($0)"] } ?? []
            try ChildProgram.run([program("pg_basebackup"), "-R", "-D", data] + source + slot)
        } else {
            try ChildProgram.run(["cp", "-a", "\(installation.template)/.", data])
        }
    }

    /// The path of one of the server's tools.
    func program(_ name: String) -> String { "\(installation.programs)/\(name)" }

    private func configure() throws {
        let data = process.dataFolder
        var settings = [
            "listen_addresses = '127.0.0.1'", "port = \(port)", "unix_socket_directories = '\(folder.path)'",
            // A crash of the server is not one of the machine: what it has written survives without fsync.
            "fsync = off",
            // Many servers run at once, and their tables are small.
            "shared_buffers = 16MB",
            // Concurrent tests share a server. Those about a full one limit the connections of their role.
            "max_connections = 200",
            // A crashed server leaves its segments in its own folder, not in /dev/shm.
            "dynamic_shared_memory_type = mmap",
            // A standby has no replication slot, and needs the log since its base backup.
            "wal_keep_size = 16MB",
        ]
        if let tls = options.certificates {
            try ChildProgram.run(["cp", tls.server.certificate, tls.server.key, tls.authority.certificate, data])
            settings += ["ssl = on", "ssl_ca_file = 'authority.crt'"]
        }
        let first = options.needsClientCertificates ? ["hostssl all all all scram-sha-256 clientcert=verify-ca"] : []
        let rules =
            first + ["host all,replication admin 127.0.0.1/32 trust"] + options.rules
            + ["host all all 127.0.0.1/32 scram-sha-256", "local all all scram-sha-256"]
        for (name, lines) in [("postgresql", settings + options.settings), ("pg_hba", rules)] {
            try lines.map { $0 + "\n" }.joined().write(
                toFile: "\(data)/\(name).conf",
                atomically: false,
                encoding: .utf8
            )
        }
        chmod(data, 0o700)
        for case let path? in [folder.path, options.disk?.file(""), options.clock?.folder] {
            try Unprivileged.own(path)
        }
    }

    /// Runs a server as long as the body runs.
    static func with(
        _ kind: PostgresKind = .system,
        _ options: Options = Options(),
        _ body: (TestPostgres) async throws -> Void
    )
        async throws
    {
        let server = try await start(kind.installation(), options)
        try await withCleanup(server.crash) { try await body(server) }
    }

    /// Runs a standby of this server as long as the body runs. The proxy is the network between them.
    func withStandby(
        _ kind: PostgresKind = .system,
        slot: String? = nil,
        _ body: (TestPostgres, StreamProxy) async throws -> Void
    ) async throws {
        let link = try StreamProxy(to: port)
        defer { link.end() }
        try await TestPostgres.with(kind, .init(primary: link.port, slot: slot)) { standby in
            try await schema.waitFor(["streaming"], from: "SELECT state FROM pg_stat_replication")
            try await body(standby, link)
        }
    }

    private static let common = Mutex<[PostgresKind: Task<TestPostgres, any Error>]>([:])
    private static let running = Mutex<[TestPostgres]>([])

    /// A server for the tests that do not disturb it. Each takes a ``newSchema()``.
    static func shared(_ kind: PostgresKind = .system) async throws -> TestPostgres {
        let installation = try await kind.installation()
        return try await common.withLock { all in
            if all.isEmpty { atexit { TestPostgres.removeAll() } }
            let task =
                all[kind]
                ?? Task {
                    let server = try await start(installation, Options())
                    running.withLock { $0.append(server) }
                    return server
                }
            all[kind] = task
            return task
        }.value
    }

    private static func removeAll() {
        for server in running.withLock({ $0 }) {
            server.process.end(.quit)
            try? FileManager.default.removeItem(atPath: server.folder.path)
        }
    }

    private static func start(_ installation: PostgresKind.Installation, _ options: Options) async throws
        -> TestPostgres
    {
        try await onFreePorts { try await blocking { try TestPostgres(installation, options) } }
    }

    /// The schema `dlock`.
    var schema: TestSchema { TestSchema(server: self, name: "dlock") }

    func newSchema() -> TestSchema { TestSchema(server: self, name: "locks_\(UInt64.random(in: 0...UInt64.max))") }

    /// Ends all its processes at once. They write nothing more, so the next start recovers from the log.
    func crash() async throws { try await blocking { [process] in process.end(.quit) } }

    /// Shuts it down as `pg_ctl stop --mode=fast` does.
    func shutDown() async throws {
        guard let child = process.child.withLock({ $0 }) else { return }
        child.signal(SIGINT)
        try await waitUntil("the shutdown", details: { log }) { !child.isRunning }
        try await kill()
    }

    func restart() async throws {
        try await crash()
        try await blocking { try self.launch() }
    }

    /// The same with the present certificates, and optionally with an empty database.
    func restart(keepingData: Bool) async throws {
        try await crash()
        try await blocking { [self] in
            if !keepingData {
                try process.emptyDataFolder()
                try copyData()
            }
            try configure()
            try launch()
        }
    }

    private func launch() throws {
        let command = ["\(installation.programs)/postgres", "-D", process.dataFolder]
        let earlier = log.utf8.count
        try process.launch(Unprivileged.words + (options.clock?.words ?? []) + command)
        try process.wait { String(decoding: log.utf8.dropFirst(earlier), as: UTF8.self).contains("ready to accept") }
    }
}
