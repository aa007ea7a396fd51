import DistributedLocks
import NIOCore
import NetworkSupport

/// Runs the checks of `dlock doctor` for PostgreSQL: queries the server, and has the `…Rules` types judge the results.
///
/// The checks never install or upgrade the schema. A trial lock is taken last, and only if the schema is ready and no
/// check has found the server unfit.
struct PostgresDiagnosis {
    private let configuration: PostgresConfiguration
    /// The doctor's options: the lease to check for, the clocks and the logger.
    private let checkup: Checkup
    private let platform: ClientPlatform

    static func run(_ configuration: PostgresConfiguration, _ checkup: Checkup) async -> [Finding] {
        do {
            let platform = try ClientPlatform(for: configuration, checkup.clock, checkup.random, checkup.logger)
            let diagnosis = Self(configuration: configuration, checkup: checkup, platform: platform)
            let (findings, isReady) = try await AdminConnection.with(configuration, on: platform) {
                (try await diagnosis.examine($0), $0.isInstalled && !$0.isSchemaTooOld)
            }
            guard findings.isFit else { return findings + [.skippedTrial] }
            guard isReady else {
                let remedy = "Run the doctor again after the first lock, which installs or upgrades the schema."
                return findings + [Finding.Check.trial.unseen("no lock was tried", remedy: remedy)]
            }
            let store = try diagnosis.makeStore(grace: configuration.restartGrace)
            let losses = await diagnosis.examineLosses(with: store.client)
            await store.close()
            // The names of the trial are new, so it need not wait for a pause.
            let trial = await checkup.trial(of: checkup.scratchName()) { _ in try diagnosis.makeStore(grace: nil) }
            return findings + losses + [trial]
        } catch {
            return [.noConnection(LockError(error, store: configuration.label))]
        }
    }

    private func makeStore(grace: Duration?) throws(LockError) -> PostgresStore {
        var configuration = configuration
        configuration.restartGrace = grace
        return try PostgresStore(configuration, clock: checkup.clock, random: checkup.random, logger: checkup.logger)
    }

    /// Sends a request as each client does, which starts a pause that is due. Then waits for the standbys as a job does.
    private func examineLosses(with client: PostgresClient) async -> [Finding] {
        var findings: [Finding] = []
        do {
            try await client.send(Request(.note, LockName(checkup.scratchName())).kept())
            findings.append(restartGrace(in: client.restarts.pause))
            if configuration.isDurable, let mark = client.restarts.mark, mark.hasStandbys {
                try await client.awaitStandbys(ofServer: mark)
            }
        } catch let error as LockError where error.cause == .unconfirmed {
            findings.append(Self.standbys.warning("\(error)", remedy: "Jobs and sequences fail until it catches up."))
        } catch {
            findings.append(.noConnection(LockError(error, store: configuration.label)))
        }
        return findings
    }

    private static let standbys = Finding.Check("standbys", why: "Jobs wait for each standby that has a slot.")

    private func restartGrace(in pause: GrantPause?) -> Finding {
        guard let grace = configuration.restartGrace else { return .noRestartGrace(in: "a failover or a restore") }
        return Finding.pause(pause, requestTimeout: configuration.requestTimeout)
            ?? Finding.Check.restartGrace.ok("a failover or a restore pauses grants for \(grace.shortText)")
    }

    private func examine(_ server: ServerState) async throws -> [Finding] {
        let connection = server.connection
        try await server.refuseStatementReplication()
        let start = [
            Finding.Check.connection.ok("PostgreSQL \(server.version) at \(connection.server)"),
            try await Blockers.finding(on: server, clock: checkup.clock),
        ]
        // If the tables are locked, the other checks would wait for them too.
        guard start.isFit else { return start }
        let asked = checkup.wallClock.now
        let values = try await connection.values(server.query(ServerRules.sql))
        let lease = configuration.capabilities.reliance(on: checkup.ttl)
        let rules = ServerRules(values: values, ttl: lease)
        let clock = Finding.clock(rules.time, asked: asked, answered: checkup.wallClock.now)
        let roundTrip = try await checkup.medianTime { try await connection.rows(.simple("SELECT 1")) }
        let limit = min(configuration.requestTimeout, configuration.silenceLimit(for: [lease]))
        let route = RouteRules(configuration, connection)
        var routeFindings: [Finding] = [
            .roundTrip(roundTrip, limit: limit, remedy: "Use a longer lease and timeout, or a closer server."), clock,
            route.tls, route.users,
            route.pooler(isPooled: server.isPooled, sharesProcesses: try await sharesProcesses(server)),
        ]
        if server.isPooled { routeFindings.append(LoginRetryRule(ttl: lease).finding) }
        return try await start + routeFindings + examineSchema(server) + (server.isInstalled ? [rules.bloat] : [])
            + rules.findings
    }

    private func examineSchema(_ server: ServerState) async throws -> [Finding] {
        let values = try await server.connection.values(server.query("\(SchemaRules.sql);\n\(UpgradeObstacle.sql)"))
        let findings = SchemaRules(schema: server.schema, installation: configuration.installation, values: values)
            .findings
        do {
            guard server.isInstalled, findings.isFit else { return findings }
            if server.isSchemaTooOld { try await server.refuseSubscriber() } else { try await server.checkSchema() }
            return findings
        } catch {
            return [
                SchemaRules.check.unfit(
                    ConnectionFailure(inHandshake: error).reason,
                    remedy: "Fix what the error names."
                )
            ]
        }
    }

    /// Whether a pooler is in transaction mode: one connection changes its server process, or two have the same.
    private func sharesProcesses(_ first: ServerState) async throws -> Bool {
        guard first.isPooled else { return false }
        return try await AdminConnection.with(configuration, on: platform) { second in
            var processes: [ReplyAssembler.Rows] = []
            for server in [first, second, first, first] {
                processes.append(try await server.connection.rows(.simple("SELECT pg_catalog.pg_backend_pid()")))
            }
            return processes[0] == processes[1] || processes[2...].contains { $0 != processes[0] }
        }
    }
}
