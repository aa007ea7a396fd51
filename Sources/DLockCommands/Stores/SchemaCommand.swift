import ArgumentParser
import DistributedLocks

#if Postgres
    import PostgresLocks
#endif

/// `dlock schema`.
struct SchemaCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "schema",
        abstract: "Print the SQL that installs the PostgreSQL schema.",
        discussion: """
            Example:
              dlock schema | psql -v ON_ERROR_STOP=1 "$DATABASE_URL"

            The first lock installs the schema if its role may. Otherwise an administrator or a migration does. \
            The top of the output lists the grants for other roles.
            """
    )

    @Option(help: "The name of the schema: lock-schema in the URL.")
    var name = "dlock"

    func run() async throws {
        #if Postgres
            Console.output(try PostgresSchema(named: name).sql)
        #else
            throw LockError.invalid("this dlock was built without the trait Postgres")
        #endif
    }
}
