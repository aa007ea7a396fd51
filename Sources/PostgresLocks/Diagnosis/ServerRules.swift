import DistributedLocks
import NetworkSupport

/// The checks of `dlock doctor` for a server's settings and statistics: durability, replication, timeouts, connections
/// and dead rows.
///
/// A value without I/O, which judges the result of ``sql``. That query reads only what every role may see.
struct ServerRules {
    /// Returns rows of a name and a value.
    static let sql = """
        WITH t AS (SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
                    WHERE nspname = 'dlock' AND relkind = 'r')
        SELECT name, reset_val FROM pg_settings
         WHERE name IN ('fsync', 'synchronous_standby_names', 'statement_timeout', 'transaction_timeout', 'autovacuum',
                        'max_connections')
        UNION ALL VALUES
          ('time', (date_part('epoch', clock_timestamp()) * 1e6)::bigint::text),
          ('connections', (SELECT sum(numbackends) FROM pg_stat_database)::text),
          ('standbys', (SELECT count(*) FROM pg_stat_replication)::text),
          ('without-slot', (SELECT count(*) FROM pg_stat_replication
                             WHERE application_name NOT IN ('pg_basebackup', 'pg_receivewal')
                               AND NOT EXISTS (SELECT FROM pg_replication_slots
                                                WHERE active_pid = pid AND NOT temporary))::text),
          ('bytes', (SELECT sum(pg_total_relation_size(oid)) FROM t)::text),
          ('dead-rows', (SELECT sum(pg_stat_get_dead_tuples(oid)) FROM t)::text)
        """

    /// The result of ``sql``.
    let values: [String: String]
    /// The lease that the timeouts are judged against.
    let ttl: Duration

    var time: UnixTime { UnixTime(microseconds: number("time")) }
    /// The findings that do not need the schema.
    var findings: [Finding] { [persistence, failover, timeouts, connections] }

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
        let check = Finding.Check("failover", why: "A standby that has missed a job's mark runs the job again.")
        switch (
            isSynchronous: values["synchronous_standby_names"]?.isEmpty == false, hasStandby: number("standbys") > 0
        ) {
        case (true, true): return check.ok("grants wait for a synchronous standby")
        case (true, false):
            let remedy = "Start the standby, or change synchronous_standby_names."
            return check.unfit("grants wait for a synchronous standby, and none is connected", remedy: remedy)
        case (false, true):
            guard number("without-slot") > 0 else { return check.ok("jobs wait for each standby's replication slot") }
            let remedy = "Give it a slot (primary_slot_name), or set synchronous_standby_names."
            return check.warning("an asynchronous standby has no replication slot", remedy: remedy)
        case (false, false):
            return check.ok("no standby is connected; one that an archive or the storage feeds is not visible")
        }
    }

    /// Warns if `statement_timeout` or `transaction_timeout` is below a second, and below a quarter of the lease.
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
