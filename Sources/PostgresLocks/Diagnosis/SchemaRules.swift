import DistributedLocks
import NetworkSupport

/// The checks of `dlock doctor` for the schema: its objects, version, privileges and publications.
///
/// A value without I/O, which judges the result of ``sql``. That query reads only catalogs that every role may see, so
/// it also works for a role that lacks the rights to lock.
struct SchemaRules {
    static let check = Finding.Check(
        "schema",
        why: "The tables and functions of the locks are in a schema of their own."
    )

    /// Returns rows of a name and a value. The owner is that of the routine `step`, since requests run with its rights.
    static let sql = """
        WITH s AS (SELECT oid, nspowner FROM pg_namespace WHERE nspname = 'dlock'),
             t AS (SELECT c.oid, relname FROM pg_class c, s WHERE relnamespace = s.oid),
             r AS (SELECT p.oid, proname, proowner FROM pg_proc p, s
                    WHERE pronamespace = s.oid AND proname IN ('run', 'step', 'guard'))
        VALUES
          ('owner', pg_get_userbyid(coalesce((SELECT proowner FROM r WHERE proname = 'step' LIMIT 1),
                                             (SELECT nspowner FROM s)))::text),
          ('version', (\(SchemaScript.installedVersion))::text),
          ('objects', array_to_string(ARRAY(
              SELECT proname FROM r UNION ALL SELECT relname FROM t
               WHERE NOT EXISTS (SELECT FROM pg_index WHERE indexrelid = t.oid AND NOT indisvalid) LIMIT 1000), ' ')),
          ('may-install', coalesce((SELECT has_schema_privilege(oid, 'CREATE') FROM s),
                                   has_database_privilege(current_database(), 'CREATE'))::text),
          ('public', (SELECT bool_or(has_function_privilege('public', oid, 'EXECUTE')) FROM r
                       WHERE proname = 'step')::text),
          ('USAGE on the schema', (SELECT has_schema_privilege(oid, 'USAGE') FROM s)::text),
          ('EXECUTE on its routines', (SELECT bool_and(has_function_privilege(oid, 'EXECUTE')) FROM r)::text),
          ('SELECT on meta', (SELECT has_table_privilege(oid, 'SELECT') FROM t WHERE relname = 'meta')::text)
        """

    /// The entry points, tables, views and indexes that a complete schema has.
    static let objects: Set = [
        "run", "step", "guard", "meta", "meta_pkey", "locks", "names", "names_pkey", "claims", "claims_pkey",
        "claims_in_order",
        "notes", "notes_pkey", "notes_expires_idx", "watchers", "watchers_pkey", "watchers_expires_idx", "mail",
        "mail_pkey", "mail_expires_idx", "clients", "clients_pkey", "clients_expires_idx",
    ]

    let schema: PostgresSchema
    let installation: PostgresConfiguration.Installation
    /// The results of ``sql`` and of ``UpgradeObstacle/sql``.
    let values: [String: String]

    var findings: [Finding] {
        let existing = (values["objects"] ?? "").split(separator: " ", maxSplits: 1_000).map(String.init)
        guard !existing.isEmpty else { return [absence, publication(isInstalled: false)] }
        let version = values["version"].flatMap { Int($0) } ?? 1
        let missing = Self.objects.subtracting(existing).sorted()
        // A newer schema than this client knows may have other objects.
        guard missing.isEmpty || version > PostgresSchema.version else {
            let remedy =
                "If it belongs to another program, change lock-schema. Otherwise, \(PostgresSchema.repairAdvice)."
            return [Self.check.unfit("\(schema.name) lacks \(missing.joined(separator: ", "))", remedy: remedy)]
        }
        return [finding(for: version), rights, privileges, publication(isInstalled: true)]
    }

    private func finding(for version: Int) -> Finding {
        let found = "\(schema.name), version \(version), owned by \(excerpt(values["owner"] ?? ""))"
        guard version < PostgresSchema.version else { return Self.check.ok(found) }
        let need = "\(found); this client needs version \(PostgresSchema.version)"
        guard let obstacle = UpgradeObstacle(values, installation) else {
            return Self.check.warning(
                "\(need), and upgrades it with its first request",
                remedy: "To upgrade it now, run 'dlock schema --apply'."
            )
        }
        return Self.check.unfit("\(need), but \(obstacle.cause)", remedy: "To upgrade it, \(obstacle.remedy).")
    }

    private var absence: Finding {
        let found = "\(schema.name) is not installed"
        if values["may-install"] == "true", installation == .auto {
            return Self.check.ok("\(found); the first lock does it")
        }
        let remedy = "To install it, \(schema.installationAdvice)."
        return Self.check.unfit("\(found), and this client may not do it", remedy: remedy)
    }

    private var rights: Finding {
        let missing = ["USAGE on the schema", "EXECUTE on its routines", "SELECT on meta"].filter {
            values[$0] != "true"
        }
        guard !missing.isEmpty else { return Finding.Check.rights.ok("this role may lock and guard") }
        let remedy = "Give it the grants at the top of 'dlock schema'."
        return Finding.Check.rights.unfit("this role lacks \(missing.joined(separator: ", "))", remedy: remedy)
    }

    private var privileges: Finding {
        let check = Finding.Check("privileges", why: "A role that may run the routines can break every lock.")
        guard values["public"] == "true" else { return check.ok("only chosen roles may change locks") }
        let remedy = schema.adapt(
            "Grant EXECUTE to the roles that lock, then REVOKE ALL ON FUNCTION dlock.step FROM PUBLIC."
        )
        return check.warning("PUBLIC may run the routines, as after a restore with --no-acl", remedy: remedy)
    }

    private func publication(isInstalled: Bool) -> Finding {
        let check = Finding.Check("publication", why: "Logical replication stops at a table that a subscriber lacks.")
        guard let name = values["publication"].map(excerpt) else { return check.ok("none covers the schema") }
        guard isInstalled else {
            return check.unfit(
                "\(name) would cover the schema",
                remedy: "To install it, \(PostgresSchema.publicationAdvice)."
            )
        }
        return check.unseen(
            "\(name) covers the schema",
            remedy: "Check that each subscriber has the schema, in this version or a later one."
        )
    }
}
