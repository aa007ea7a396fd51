import DistributedLocks
package import Logging
import NetworkSupport

extension PostgresSchema {
    static let upgradeRights = "an upgrade runs as the owner of the routines, who needs CREATE on the schema"

    var installationAdvice: String {
        "have an administrator run the SQL that 'dlock schema\(name == "dlock" ? "" : " --name \(name)")' prints"
    }

    func installation(mayUpgrade: Bool) -> Statement {
        // An older snapshot would miss the installation that this one has waited for.
        .simple("SET TRANSACTION ISOLATION LEVEL READ COMMITTED;\n" + adapt(SchemaScript().sql(mayUpgrade: mayUpgrade)))
    }

    /// Installs or upgrades the schema of a configuration.
    ///
    /// - Returns: The versions before and after; `nil` for a schema that was not installed.
    /// - Throws: `LockError`.
    package static func apply(_ configuration: PostgresConfiguration, logger: Logger) async throws
        -> (before: Int?, after: Int)
    {
        let store = configuration.label
        do {
            let platform = try ClientPlatform(for: configuration, .continuous, .system, logger)
            return try await AdminConnection.with(configuration, on: platform) { server in
                let before = try await server.schemaVersion()
                try await server.connection.rows(server.schema.installation(mayUpgrade: true))
                return (before, max(before ?? 0, version))
            }
        } catch let error as PostgresError where error.code == "55P03" {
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
