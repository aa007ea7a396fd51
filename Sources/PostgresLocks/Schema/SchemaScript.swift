import CPostgresSchema

/// Assembles the one statement that installs or upgrades the schema, from the SQL files that are compiled in.
///
/// An upgrade runs only the table changes that the database lacks, and replaces all routines. So a released step must
/// never change, and any change of the SQL needs a new version. docs/internals/postgres-schema.md has the rules.
struct SchemaScript {
    /// Reads the version from the source of a routine; no row if there is none. The table `meta` is not used, since
    /// replication and restores can bring one of another version.
    static let installedVersion = """
        SELECT coalesce(substring(prosrc FROM 'schema_version constant int := ([0-9]+)')::int, 1)
          FROM pg_catalog.pg_proc JOIN pg_catalog.pg_namespace n ON n.oid = pronamespace
         WHERE nspname = 'dlock' AND proname = 'step' LIMIT 1
        """

    /// A publication that sends the changes of the schema to subscribers; no row if there is none.
    static let publication = """
        SELECT pubname FROM pg_catalog.pg_publication WHERE puballtables
         UNION ALL SELECT pubname FROM pg_catalog.pg_publication_tables WHERE schemaname = 'dlock' LIMIT 1
        """

    /// Who runs the SQL.
    enum Installer {
        /// A client's first lock. It leaves an existing schema as it is.
        case client
        /// `dlock schema --apply`, or a client that upgrades an older schema.
        case command
        /// A tool that got the script as text.
        case script
    }

    var version = PostgresSchema.version
    /// The changes of tables and types, by the version that has made them. Each runs once.
    var steps = [1: dlock_tables_1_sql, 3: dlock_tables_3_sql, 4: dlock_tables_4_sql, 8: dlock_tables_8_sql]
        .mapValues { String(cString: $0) }
    /// Routines and views. Each upgrade replaces all of them.
    var routines = [
        dlock_queue_sql, dlock_status_sql, dlock_requests_sql, dlock_batch_sql, dlock_sweep_sql, dlock_grace_sql,
        dlock_run_sql, dlock_guard_sql, dlock_meta_sql,
    ].map { String(cString: $0) }

    /// Fills in the placeholders of install.sql.
    func sql(for caller: Installer, subscribersAreReady: Bool = false) -> String {
        let steps = steps.sorted { $0.key < $1.key }.map { "IF installed < \($0.key) THEN\n\n\($0.value)\nEND IF;\n" }
        return String(cString: dlock_install_sql)
            .replacing("@installed", with: Self.installedVersion)
            .replacing("@publication", with: Self.publication)
            .replacing("@caller", with: "\(caller)")
            .replacing("@subscribers_are_ready", with: "\(subscribersAreReady)")
            .replacing("-- @include\n", with: (steps + routines).joined(separator: "\n"))
            .replacing("@version", with: "\(version)")
    }
}
