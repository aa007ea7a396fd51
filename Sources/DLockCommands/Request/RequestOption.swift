/// An option that sets a part of a ``Request``: what a `dlock` command locks, and how it waits.
///
/// The table below declares each option once, for the parsers and the help of all commands that lock. An entry has the
/// long name, any short letters, the name of the value (none for a flag) and the help. Its closure parses the value,
/// `$0`, into the request, `$1`.
typealias RequestOption = CommandOption<Request>

extension RequestOption {
    static let store = Self(
        "store",
        value: "url",
        help: "The store of the locks: a URL or a folder; see 'dlock stores'."
    ) { $1.store = $0 }
    static let also = Self(
        "also",
        value: "name",
        help: "Hold this lock too, all or none. Repeatable."
    ) {
        $1.also.append(try NameArgument.lockName($0))
    }
    static let oneOf = Self(
        "one-of",
        value: "a,b,...",
        help: "Hold one resource of this pool. The command finds it in DLOCK_RESOURCE."
    ) { $1.pool.resources += try PoolArguments.readList($0) }
    static let count = Self(
        "count",
        value: "number",
        help: "With --one-of: hold this many resources, all or none (default: 1)."
    ) { $1.pool.count = try number($0) }
    static let pick = Self(
        "pick",
        value: "rule",
        help: "With --one-of: take the first free resource of the list (first, the default), or any (random)."
    ) { $1.pool.pick = try PoolArguments.readPick($0) }
    static let wait = Self(
        "wait",
        "w",
        value: "duration",
        help:
            "Wait at most this long, such as 500ms, 30s, 5m, 2h or 1d; a bare number is seconds (default: no timeout)."
    ) { $1.wait = try DurationArgument.read($0) }
    static let noWait = Self("no-wait", "n", help: "Do not wait: exit with 75 if the lock is held.") {
        $1.noWait = true
    }
    static let next = Self(
        "next",
        help: "Wait ahead of all ordinary waiters. In files and ZooKeeper only with --one-of and one resource."
    ) { $1.goesNext = true }
    static let shared = Self("shared", "s", help: "Share the lock with other commands that use --shared.") {
        $1.shared = true
    }
    static let exclusive = Self("exclusive", "x", "e", help: "Hold the lock exclusively (default).") {
        $1.exclusive = true
    }
    static let permits = Self(
        "permits",
        value: "number",
        help: "Use a semaphore: allow at most this many holders."
    ) { $1.permits = try number($0) }
    static let holdAtLeast = Self(
        "hold-at-least",
        value: "duration",
        help: "Keep the lock at least this long, even if the command ends sooner."
    ) { $1.holdAtLeast = try DurationArgument.read($0) }
    /// The help of `--conflict-exit-code` without its default, which ArgumentParser appends for ``WaitOptions``.
    static let conflictHelp = "Exit with this code if the lock is still held."
    static let conflictExitCode = Self(
        "conflict-exit-code",
        "E",
        value: "code",
        help: "\(conflictHelp) (default: 75)"
    ) { $1.conflictExitCode = try number($0) }
    static let alertAfter = Self(
        "alert-after",
        value: "duration",
        help: "On giving up, report a holder older than this and exit with 75, even with -q and -E."
    ) { $1.alertAfter = try DurationArgument.read($0) }
    static let rerun = Self(
        "rerun",
        help: "Run even if it has already run, or is superseded."
    ) { $1.rerun = true }
    static let sequence = Self(
        "sequence",
        value: "number",
        help: "Never start after a higher number has started."
    ) { $1.sequence.number = try SequenceArguments.readNumber($0) }
    static let newestOnly = Self(
        "newest-only",
        help: "Step aside, with 0, if a higher --sequence waits."
    ) { $1.sequence.newestOnly = true }
    static let supersededExitCode = Self(
        "superseded-exit-code",
        value: "code",
        help: "The exit code of a superseded run. (default: 75)"
    ) { $1.sequence.exitCode = try number($0) }
    static let resetSequence = Self(
        "reset-sequence",
        help: "Store this --sequence, even if it is lower."
    ) { $1.sequence.reset = true }
    static let ttl = Self(
        "ttl",
        value: "duration",
        help: "The lock expires this long after its last renewal (not in files or ZooKeeper; default: 30s)."
    ) { $1.ttl = try DurationArgument.read($0) }
    static let label = Self(
        "label",
        value: "text",
        help: "The holder label that other users see (default: the name of the command). '' hides it."
    ) { $1.label = $0 }
    static let quiet = Self("quiet", "q", help: "Print only errors and serious warnings.") { $1.quiet = true }
}
