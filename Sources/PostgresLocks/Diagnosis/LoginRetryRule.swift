import DistributedLocks

/// The check of `dlock doctor` that a lease outlasts PgBouncer's pause after a failed login to its server: a value
/// without I/O. No lease can be renewed during that pause.
///
/// Only PgBouncer's admin console shows the setting, and it may have been lowered. So a short lease gets the verdict
/// `unseen` (could not be checked), and no warning.
struct LoginRetryRule {
    /// PgBouncer's default of `server_login_retry`.
    static let defaultPause = Duration.seconds(15)
    /// The shortest lease, in steps of 5 s, with which a command outlasts that pause and a reconnect.
    ///
    /// The pause can begin when a renewal is due, and the command is stopped before its lease ends. A test derives
    /// this value from those constants, which belong to other modules.
    ///
    /// A lease of 30 s is just too short. Its renewal is due at 10 s. If PostgreSQL restarts then, PgBouncer waits
    /// until 25 s, and that is when `dlock` stops the command.
    static let shortestSafeLease = Duration.seconds(35)

    private static let check = Finding.Check(
        "pooler-retry",
        why: "After a failed login to its server, as in a restart, PgBouncer serves no renewal for that long."
    )

    let ttl: Duration

    var finding: Finding {
        let setting = "PgBouncer's server_login_retry (\(Self.defaultPause.shortText) by default)"
        let safeLease = Self.shortestSafeLease.shortText
        guard ttl < Self.shortestSafeLease else {
            return Self.check.ok("a lease of \(safeLease) or more outlasts \(setting)")
        }
        return Self.check.unseen(
            "\(setting) is not shown, and can outlast a lease of \(ttl.shortText)",
            remedy: "If the pooler is PgBouncer, set server_login_retry = 1, or use a lease (--ttl) of \(safeLease) "
                + "or more, and as long a restart-grace. PAUSE it for a planned restart."
        )
    }
}
