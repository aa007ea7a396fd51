import DistributedLocks
import NetworkSupport

/// Findings about the settings and statistics of a server: a value without I/O.
struct ServerRules {
    /// Reads only what every role may see. The parameter is the name of the schema.
    static let sql = """
        WITH s AS (SELECT oid, nspowner FROM pg_namespace WHERE nspname = $1),
             t AS (SELECT c.oid, relname FROM pg_class c, s WHERE relnamespace = s.oid AND relkind = 'r')
        SELECT name, setting FROM pg_settings
         WHERE name IN ('fsync', 'synchronous_standby_names', 'statement_timeout', 'transaction_timeout', 'autovacuum',
                        'max_connections')
        UNION ALL VALUES
          ('time', (date_part('epoch', clock_timestamp()) * 1e6)::bigint::text),
          ('connections', (SELECT sum(numbackends) FROM pg_stat_database)::text),
          ('standbys', (SELECT count(*) FROM pg_stat_replication)::text),
          ('owner', (SELECT pg_get_userbyid(nspowner) FROM s)::text),
          ('may-install', coalesce((SELECT has_schema_privilege(oid, 'CREATE') FROM s),
                                   has_database_privilege(current_database(), 'CREATE'))::text),
          ('USAGE on the schema', (SELECT has_schema_privilege(oid, 'USAGE') FROM s)::text),
          ('EXECUTE on its routines', (SELECT bool_and(has_function_privilege(p.oid, 'EXECUTE')) FROM pg_proc p, s
                                        WHERE pronamespace = s.oid AND proname IN ('run', 'step', 'guard'))::text),
          ('SELECT on meta', (SELECT has_table_privilege(oid, 'SELECT') FROM t WHERE relname = 'meta')::text),
          ('bytes', (SELECT sum(pg_total_relation_size(oid)) FROM t)::text),
          ('dead-rows', (SELECT sum(pg_stat_get_dead_tuples(oid)) FROM t)::text)
        """

    let values: [String: String]
    let ttl: Duration

    var time: UnixTime { UnixTime(microseconds: number("time")) }
    var owner: String { excerpt(values["owner"] ?? "") }
    var mayInstall: Bool { values["may-install"] == "true" }
    /// Those that do not need the schema.
    var findings: [Finding] { [persistence, failover, timeouts, connections] }

    var rights: Finding {
        let missing = ["USAGE on the schema", "EXECUTE on its routines", "SELECT on meta"].filter {
            values[$0] != "true"
        }
        guard !missing.isEmpty else { return Finding.Check.rights.ok("this role may lock and guard") }
        let remedy = "Give it the grants at the top of 'dlock schema'."
        return Finding.Check.rights.unfit("this role lacks \(missing.joined(separator: ", "))", remedy: remedy)
    }

    var bloat: Finding {
        let check = Finding.Check("bloat", why: "Each lock leaves dead rows, which only a vacuum removes.")
        let found = "the tables have \(number("bytes") / 1_024) kB, and \(number("dead-rows")) dead rows"
        guard values["autovacuum"] == "on" else {
            return check.warning("autovacuum is off; \(found)", remedy: "Set autovacuum = on.")
        }
        guard number("dead-rows") > 2_000_000 || number("bytes") > 1 << 30 else { return check.ok(found) }
        return check.warning(found, remedy: "End old transactions, drop unused replication slots, and run VACUUM.")
    }

    private var persistence: Finding {
        let check = Finding.Check("persistence", why: "A server that loses a grant in a crash grants the lock again.")
        guard values["fsync"] == "off" else { return check.ok("grants are flushed to the disk") }
        return check.warning("fsync is off", remedy: "Set fsync = on, unless the provider's storage replaces it.")
    }

    private var failover: Finding {
        let check = Finding.Check("failover", why: "A standby that has missed a grant grants the lock again.")
        switch (
            isSynchronous: values["synchronous_standby_names"]?.isEmpty == false, hasStandby: number("standbys") > 0
        ) {
        case (true, true): return check.ok("grants wait for a synchronous standby")
        case (true, false):
            let remedy = "Start the standby, or change synchronous_standby_names."
            return check.unfit("grants wait for a synchronous standby, and none is connected", remedy: remedy)
        case (false, true):
            let remedy = "Set synchronous_standby_names, or protect writes with dlock.guard or the fencing token."
            return check.warning("replication is asynchronous", remedy: remedy)
        case (false, false): return check.ok("no standby is connected")
        }
    }

    private var timeouts: Finding {
        let check = Finding.Check("timeouts", why: "A renewal that the server cancels does not extend its lease.")
        let set = ["statement_timeout", "transaction_timeout"].filter { number($0) > 0 }
        let found = set.map { "\($0) is \(Duration.milliseconds(number($0)).shortText)" }.joined(separator: ", ")
        guard set.contains(where: { .milliseconds(number($0)) < min(.seconds(1), ttl / 4) }) else {
            return check.ok(set.isEmpty ? "the server cancels no request" : found)
        }
        return check.warning(found, remedy: "Allow this role at least a second (ALTER ROLE … SET).")
    }

    private var connections: Finding {
        let (used, limit) = (number("connections"), number("max_connections"))
        let found = "\(used) of \(limit) are in use"
        guard used > limit / 5 * 4 else { return Finding.Check.connections.ok(found) }
        return Finding.Check.connections.warning(found, remedy: "Raise max_connections, or use a pooler.")
    }

    private func number(_ name: String) -> Int64 { values[name].flatMap { Int64($0) } ?? 0 }
}
