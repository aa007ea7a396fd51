import DistributedLocks
import NIOCore
import NetworkSupport

/// The checks of `dlock doctor` for PostgreSQL. They never install the schema.
struct PostgresDiagnosis {
    private let configuration: PostgresConfiguration
    private let checkup: Checkup
    private let schema: PostgresSchema
    private let platform: ClientPlatform

    static func run(_ configuration: PostgresConfiguration, _ checkup: Checkup) async -> [Finding] {
        do {
            let platform = try ClientPlatform(for: configuration, checkup.clock, checkup.random, checkup.logger)
            let schema = try PostgresSchema(named: configuration.schema)
            let diagnosis = Self(configuration: configuration, checkup: checkup, schema: schema, platform: platform)
            let (findings, isInstalled) = try await AdminConnection.with(configuration, on: platform) {
                (try await diagnosis.examine($0), $0.state.isInstalled)
            }
            guard findings.isFit else { return findings + [.skippedTrial] }
            guard isInstalled else {
                let remedy = "Run the doctor again after the first lock, which installs the schema."
                return findings + [Finding.Check.trial.unseen("no lock was tried", remedy: remedy)]
            }
            let trial = await checkup.trial(of: checkup.scratchName()) { _ in
                try PostgresStore(configuration, clock: checkup.clock, random: checkup.random, logger: checkup.logger)
            }
            return findings + [trial]
        } catch {
            return [.noConnection(LockError(error, store: configuration.label))]
        }
    }

    private func examine(_ server: AdminConnection) async throws -> [Finding] {
        let connection = server.connection
        let asked = checkup.wallClock.now
        let values = try await connection.values(.unnamed(ServerRules.sql, [schema.name]))
        let rules = ServerRules(values: values, ttl: checkup.ttl)
        let clock = Finding.clock(rules.time, asked: asked, answered: checkup.wallClock.now)
        let roundTrip = try await checkup.medianTime { try await connection.rows(.simple("SELECT 1")) }
        let limit = min(configuration.requestTimeout, configuration.silenceLimit(for: [checkup.ttl]))
        let route = RouteRules(configuration, connection)
        return [
            Finding.Check.connection.ok("PostgreSQL \(server.state.version) at \(connection.server)"),
            .roundTrip(roundTrip, limit: limit, remedy: "Use a longer lease and timeout, or a closer server."), clock,
            route.tls, route.users,
            route.pooler(isPooled: server.state.isPooled, sharesProcesses: try await sharesProcesses(server)),
        ] + (await examineSchema(server, rules)) + rules.findings
    }

    private func examineSchema(_ server: AdminConnection, _ rules: ServerRules) async -> [Finding] {
        let check = Finding.Check("schema", why: "The tables and functions of the locks are in a schema of their own.")
        guard server.state.isInstalled else {
            let found = "\(schema.name) is not installed"
            if rules.mayInstall, configuration.installation == .auto {
                return [check.ok("\(found); the first lock does it")]
            }
            return [
                check.unfit(
                    "\(found), and this client may not do it",
                    remedy: "To install it, \(schema.installationAdvice)."
                )
            ]
        }
        guard rules.rights.verdict != .unfit else { return [rules.rights] }
        do {
            try await ServerState.checkVersion(of: schema, on: server.connection)
            guard let version = try await server.schemaVersion() else { throw MalformedAnswer() }
            let found = "\(schema.name), version \(version), owned by \(rules.owner)"
            let remedy = "Upgrade it with 'dlock schema --apply'; \(PostgresSchema.upgradeRights)."
            let isOld = version < PostgresSchema.version
            return [isOld ? check.warning(found, remedy: remedy) : check.ok(found), rules.rights, rules.bloat]
        } catch {
            return [check.unfit(ConnectionFailure(inHandshake: error).reason, remedy: "Fix what the error names.")]
        }
    }

    /// Whether a connection changes its server process, or two connections have the same.
    private func sharesProcesses(_ first: AdminConnection) async throws -> Bool {
        guard first.state.isPooled else { return false }
        return try await AdminConnection.with(configuration, on: platform) { second in
            var processes: [ReplyAssembler.Rows] = []
            for server in [first, second, first, first] {
                processes.append(try await server.connection.rows(.simple("SELECT pg_backend_pid()")))
            }
            return processes[0] == processes[1] || processes[2...].contains { $0 != processes[0] }
        }
    }
}
