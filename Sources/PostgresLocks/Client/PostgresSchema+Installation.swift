import DistributedLocks
package import Logging
import NetworkSupport

// Installs or upgrades the schema: for `dlock schema --apply`, for the first lock in a database that lacks it, and for
// `SchemaUpgrade`. All run the same script in one transaction, so a failure changes nothing.

extension PostgresSchema {
    static let upgradeRights = "an upgrade runs as the owner of the routines, who needs CREATE on the schema"
    static let publicationAdvice =
        "run 'dlock schema --apply' on each subscriber, and then here with --subscribers-ready; or use another database"
    static let repairAdvice = "when no lock is held, drop it (DROP SCHEMA … CASCADE) and run 'dlock schema --apply'"

    /// A backup role cannot read a new schema, which fails its whole dump. A migration tool would drop the schema.
    package var exclusionAdvice: String {
        "leave it out of dumps (pg_dump --exclude-schema=\(name)) and of generated migrations"
    }

    var installationAdvice: String {
        "have an administrator run the SQL that 'dlock schema\(name == "dlock" ? "" : " --name \(name)")' prints"
    }

    /// Installs or upgrades the schema of a configuration.
    ///
    /// - Returns: The versions before and after; `nil` for a schema that was not installed.
    /// - Throws: `LockError`.
    package static func apply(_ configuration: PostgresConfiguration, subscribersAreReady: Bool = false, logger: Logger)
        async throws
        -> (before: Int?, after: Int)
    {
        let store = configuration.label
        do {
            let platform = try ClientPlatform(for: configuration, .continuous, .system, logger)
            return try await AdminConnection.with(configuration, on: platform, outlastsSlowLookup: true) { server in
                let before = server.schemaVersion
                try await server.install(
                    for: .command,
                    subscribersAreReady: subscribersAreReady,
                    within: configuration.requestTimeout * 2
                )
                return (before, max(before ?? 0, version))
            }
        } catch let error as PostgresError where error.code == "55P03" || error.code == "57014" {
            let remedy = "nothing was changed; retry when no dump or long transaction uses the schema"
            throw LockError.storeFailed(store: store, reason: error.reason(remedy))
        } catch let error as PostgresError where error.code == "42501" {
            let remedy = "an installation needs CREATE on the database; " + upgradeRights
            throw LockError.denied(store: store, reason: error.reason(remedy))
        } catch {
            throw LockError(error, store: store)
        }
    }
}

extension ServerState {
    /// Runs the installation script, with `limit` as the server's statement timeout.
    func install(for caller: SchemaScript.Installer, subscribersAreReady: Bool = false, within limit: Duration)
        async throws
    {
        try await refuseStatementReplication()
        let script = schema.adapt(SchemaScript().sql(for: caller, subscribersAreReady: subscribersAreReady))
        // The search path is not set here: the script sets its own, and leaves the session's to event triggers. READ
        // COMMITTED lets the script see a concurrent installation that it has waited for. An older snapshot would not.
        try await connection.rows(.limited("SET TRANSACTION ISOLATION LEVEL READ COMMITTED;\n" + script, to: limit))
    }
}
