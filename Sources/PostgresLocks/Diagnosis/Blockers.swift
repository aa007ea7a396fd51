import DistributedLocks
import NetworkSupport

/// The check of `dlock doctor` for server processes whose table locks block all lock requests, such as maintenance.
///
/// Only a process that is found twice, a second apart, is reported. The check reads only system views, so it is not
/// blocked itself.
enum Blockers {
    private static let check = Finding.Check(
        "blockers",
        why: "While a table of the locks is locked, no lease is renewed."
    )

    /// Lists the processes that hold or await a lock that stops writes to the schema. Of their statements it reads only
    /// the first word, since the rest may have secrets.
    private static let sql = """
        SELECT DISTINCT ON (pid) pid::text, concat(
                   'server process ', pid, ' (', concat_ws(', ', usename, nullif(application_name, ''),
                   upper(substring(query FROM '^[[:space:]]*([A-Za-z]+)'))), ')',
                   ', which waits for ' || nullif(array_to_string(pg_blocking_pids(pid), ', '), ''))
          FROM pg_locks JOIN pg_stat_activity USING (pid)
          JOIN pg_class c ON c.oid = relation JOIN pg_namespace n ON n.oid = relnamespace
         WHERE nspname = 'dlock' AND datname = current_database()
           AND mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
         ORDER BY pid LIMIT 5
        """

    static func finding(on server: ServerState, clock: LeaseClock) async throws -> Finding {
        var blockers: [String: String]
        do {
            blockers = try await server.connection.values(server.query(sql))
        } catch let error as PostgresError where error.code == "42501" {
            return check.unseen(
                "this role cannot read pg_locks or pg_stat_activity",
                remedy: "Ask as an administrator."
            )
        }
        if !blockers.isEmpty {
            // An upgrade or a vacuum locks a table for a moment, which is harmless.
            try await clock.sleep(for: .seconds(1))
            blockers = try await server.connection.values(server.query(sql)).filter { blockers[$0.key] != nil }
        }
        guard !blockers.isEmpty else { return check.ok("no process locks the tables") }
        return check.unfit(
            "requests are blocked by " + blockers.values.sorted().map(excerpt).joined(separator: "; and by "),
            remedy:
                "End it with pg_terminate_backend. Run maintenance with a lock_timeout, and REINDEX with CONCURRENTLY."
        )
    }
}
