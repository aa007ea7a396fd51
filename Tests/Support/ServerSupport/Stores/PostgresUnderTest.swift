import DistributedLocks
import Glibc
import Logging
import NetworkSupport
import TestSupport

@testable import PostgresLocks

/// A schema of a server. Clients are `app`, which has no special rights. One with a password file is a role with the
/// name of the schema, and one without a password is `admin`.
struct PostgresUnderTest: ServerUnderTest {
    typealias Wire = ProxiedPostgres

    let schema: TestSchema
    /// Such a server may return without its data, and `RestartGraceTests` has the pause after that.
    var hasOwnServer = false

    static func with(_ needs: ServerNeeds, _ body: (Self) async throws -> Void) async throws {
        nonisolated(nonsending) func run(on server: TestPostgres) async throws {
            let target = Self(schema: server.newSchema(), hasOwnServer: !needs.mayBeShared)
            if needs.hasLogin {
                try await target.schema.sql("CREATE USER \(target.schema.name) PASSWORD 'first' IN ROLE app")
            }
            try await body(target)
        }
        guard !needs.mayBeShared else { return try await run(on: .shared()) }
        var options = TestPostgres.Options(certificates: needs.tls?.certificates)
        options.needsClientCertificates = needs.tls?.clients == .must
        try await TestPostgres.with(.system, options, run)
    }

    var server: TestPostgres { schema.server }
    var port: Int { server.port }

    func url(for client: ClientOptions) -> String {
        let usual = client.avoidsPasswordInURL ? "admin" : "app:\(PostgresKind.password)"
        let user = client.passwordFile == nil ? usual : schema.name
        // A proxy cannot read TLS.
        let own: KeyValuePairs = [
            "lock-schema": schema.name, "sslmode": client.tls == nil ? "disable" : "verify-full",
            "connect-timeout": client.requestTimeout?.writtenText, "restart-grace": hasOwnServer ? "off" : nil,
        ]
        let query = ClientOptions.query(own, client.timeouts, client.credentials)
        return "postgres://\(user)@\(hosts(for: client))/shop\(query)"
    }

    func open(_ url: String, resolver: any Resolver, random: RandomSource, logger: Logger) throws -> PostgresStore {
        let configuration = try PostgresConfiguration(url: url)
        let platform = try ClientPlatform(for: configuration, .continuous, random, logger, resolver: resolver)
        return try PostgresStore(configuration, on: platform)
    }

    func prepare(for name: String) async throws { try await schema.install() }

    static func requests(_ kind: RequestKind) -> @Sendable (ProxiedPostgres.Frame) -> Bool {
        switch kind {
        // Only the startup message begins with its length.
        case .login: { $0.bytes.first == 0 }
        case .acquire, .tryOfBusyLock: { $0.has("acquire") }
        case .release, .handOver, .withdrawal: { $0.has("release") }
        case .renewal: { $0.has("renew") }
        case .heartbeat: { $0.has("heartbeat") }
        case .status: { $0.has("status") || $0.has("watch") }
        case .forcedRelease: { $0.has("force") }
        }
    }

    func kill() async throws { try await server.crash() }

    /// Each connection has a process of its own.
    func pause() async throws {
        try await server.pause()
        signalBackends(SIGSTOP)
    }

    func resume() {
        signalBackends(SIGCONT)
        server.resume()
    }

    private func signalBackends(_ signal: Int32) {
        for backend in server.pid.map(children(of:)) ?? [] where processName(backend) == "postgres" {
            sendSignal(signal, to: backend)
        }
    }

    private func processName(_ pid: Int32) -> String {
        String(decoding: Descriptors.contents("/proc/\(pid)/comm").dropLast(), as: UTF8.self)
    }

    func restart(keepingData: Bool) async throws { try await server.restart(keepingData: keepingData) }

    var password: String { "first" }

    func changePassword() async throws -> String {
        try await schema.sql("ALTER USER \(schema.name) PASSWORD 'second'")
        return "second"
    }

    func delete(_ name: String) async throws {
        try await schema.connect(as: "admin").run("DELETE FROM dlock.claims WHERE name = convert_to($1, 'UTF8')", name)
    }

    func remains() async throws -> [String] { try await schema.sql("SELECT owner, held FROM dlock.claims") }

    static func isIdle(_ store: PostgresStore) -> Bool { !store.queue.hasWaiters && !store.queue.hasHolders }
}
