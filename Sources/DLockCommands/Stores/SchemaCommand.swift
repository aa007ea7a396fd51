import ArgumentParser
import DistributedLocks
import LockStores
import Logging

#if Postgres
    import PostgresLocks
#endif

/// `dlock schema`.
struct SchemaCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "schema",
        abstract: "Print or run the SQL that installs or upgrades the PostgreSQL schema.",
        usage: "dlock schema [<options>]",
        discussion: """
            Examples:
              DLOCK_STORE="$DATABASE_URL" dlock schema --apply
              dlock schema | psql -v ON_ERROR_STOP=1 "$DATABASE_URL"

            The first lock installs the schema if its role may. Otherwise an administrator or a migration does. \
            The top of the SQL lists the grants for other roles.

            A client upgrades an older schema if its role owns the routines, and otherwise refuses it. An upgrade \
            keeps holders, waiters and grants. If a dump or a long transaction is in its way, this command changes \
            nothing and fails; retry later.
            """
    )

    @Option(help: "The name of the schema in the printed SQL: lock-schema in the URL (default: dlock).")
    var name: String?
    @Flag(help: "Run the SQL in the store's database.")
    var apply = false
    @Flag(help: "Confirm that all logical subscribers have this version of the schema.")
    var subscribersReady = false
    @OptionGroup var store: StoreOptions
    /// Only read to be refused: the parser's own message would print a URL with its password.
    @Argument(help: .private)
    var unexpected: [String] = []

    func validate() throws {
        if !unexpected.isEmpty { throw ValidationError("schema takes no arguments; use --apply --store URL") }
        if apply, name != nil { throw ValidationError("with --apply, name the schema with lock-schema in the URL") }
        if !apply, store.store != nil { throw ValidationError("--store needs --apply") }
    }

    #if Postgres
        func run() async throws {
            guard apply else {
                return Console.output(
                    try PostgresSchema(named: name ?? "dlock").sql(subscribersAreReady: subscribersReady)
                )
            }
            let choice = try store.choice
            guard choice.kind?.name == StoreKind.postgres.name else {
                throw LockError.invalid("only PostgreSQL has a schema; use --store postgres://user@host/database")
            }
            let configuration = try PostgresConfiguration(
                url: choice.text,
                fallbackPasswordVariable: StoreKind.postgres.passwordVariable,
                environment: EnvironmentVariable.value
            )
            let (before, after) = try await PostgresSchema.apply(
                configuration,
                subscribersAreReady: subscribersReady,
                logger: .silent
            )
            let schema = "the schema \(configuration.schema)"
            switch before {
            case nil:
                Console.line("installed \(schema), version \(after)")
                Console.error(try PostgresSchema(named: configuration.schema).exclusionAdvice)
            case after?: Console.line("\(schema) is up to date, version \(after)")
            case let before?: Console.line("upgraded \(schema) from version \(before) to \(after)")
            }
        }
    #else
        func run() async throws { throw DisabledStoreError(store: .postgres) }
    #endif
}
