public import DistributedLocks
public import NIOCore
import NetworkSupport

// Describes PostgreSQL to code that opens stores by URL, such as `dlock`: the forms of its URLs, the variable with its
// password, its checks for `dlock doctor`, and how to make a store.

extension StoreKind {
    /// PostgreSQL databases.
    public static let postgres = StoreKind.postgres(eventLoopGroup: nil)

    /// The same kind, with stores on the application's event loops.
    public static func postgres(eventLoopGroup: (any EventLoopGroup)?) -> StoreKind {
        StoreKind.server(
            forms: [
                Form(
                    "postgres://[user[:password]@]host[:port][,host[:port]...][/database][?option=value&...]",
                    "a PostgreSQL database; of several hosts the writable one. libpq's options and PG* variables apply"
                ),
                Form("postgres:///database?host=/var/run/postgresql", "the same through a socket of this machine"),
                Form("postgresql://...", "another name for these"),
            ],
            passwordVariable: "DLOCK_POSTGRES_PASSWORD",
            checks: { await PostgresDiagnosis.run($0, $1) }
        ) { (configuration: PostgresConfiguration, logger) throws(LockError) in
            try PostgresStore(configuration, eventLoopGroup: eventLoopGroup, logger: logger)
        }
    }
}
