import CPostgresSchema

/// Assembles the SQL files. CONTRIBUTING.md has the rules for a new version.
struct SchemaScript {
    /// Reads the version from the text of a routine; no row if there is none. Replication and restores can bring a
    /// `meta` of another version, and a function of its own would survive `pg_restore --clean` of an older dump.
    static let installedVersion = """
        SELECT coalesce(substring(prosrc FROM 'schema_version constant int := ([0-9]+)')::int, 1)
          FROM pg_catalog.pg_proc JOIN pg_catalog.pg_namespace n ON n.oid = pronamespace
         WHERE nspname = 'dlock' AND proname = 'step' LIMIT 1
        """

    var version = PostgresSchema.version
    /// The changes of tables and types, by the version that has made them. Each runs once.
    var steps = [1: String(cString: dlock_tables_1_sql)]
    /// Routines and views. Each upgrade replaces all of them.
    var routines = [
        dlock_queue_sql, dlock_status_sql, dlock_requests_sql, dlock_batch_sql, dlock_sweep_sql, dlock_run_sql,
        dlock_guard_sql,
    ].map { String(cString: $0) }

    func sql(mayUpgrade: Bool) -> String {
        let steps = steps.sorted { $0.key < $1.key }.map { "IF installed < \($0.key) THEN\n\n\($0.value)\nEND IF;\n" }
        return String(cString: dlock_install_sql)
            .replacing("@installed", with: Self.installedVersion)
            .replacing("@may_upgrade", with: "\(mayUpgrade)")
            .replacing("-- @include\n", with: (steps + routines).joined(separator: "\n"))
            .replacing("@version", with: "\(version)")
    }
}
