import ArgumentParser
import DistributedLocks

/// An option of `dlock run` or `dlock lead`: its names, its help, and its effect.
///
/// ``OptionReader`` reads command lines by these, and ``RunCommand`` shows them in the help.
struct RunOption: Sendable {
    /// The long name, without its dashes.
    let name: String
    /// The letters that stand for the option.
    let letters: [Character]
    /// The name of the value in the help; `nil` for a flag.
    let value: String?
    /// The help, in whole sentences.
    let help: String
    /// Puts the value, as ``ForeignText``, into the request; throws `ValidationError` if it is not valid, or
    /// `LockError` for a bad name.
    let take: @Sendable (_ value: String, _ request: inout Invocation) throws -> Void

    private init(
        _ name: String,
        _ letters: Character...,
        value: String? = nil,
        help: String,
        take: @escaping @Sendable (String, inout Invocation) throws -> Void
    ) {
        (self.name, self.letters, self.value, self.help, self.take) = (name, letters, value, help, take)
    }

    /// The names for the parser of arguments.
    var names: NameSpecification { NameSpecification(letters.map { .customShort($0) } + [.customLong(name)]) }
}

extension RunOption {
    /// The options of `dlock run`.
    static let ofRun = [
        store, also, oneOf, count, pick, lease, wait, noWait, shared, exclusive, permits, holdAtLeast, holdAtMost,
        yieldSignal, replaceable, alertAfter, next,
        conflictExitCode, onceEach, zone, oncePer, slot, atLeastOnce, alreadyDoneExitCode, waitForEnd, sequence,
        newestOnly, supersededExitCode, resetSequence, rerun, record, ttl, killAfter, label, quiet, command,
    ]
    /// The options of `dlock run --lease`.
    static let ofStep = [store, lease, holdAtMost, yieldSignal, record, ttl, killAfter, quiet, command]
    /// The options of `dlock lead`.
    static let ofLead = [store, restart, record, ttl, killAfter, label, quiet, command]

    static let store = RunOption("store", value: "url", help: StoreOptions.help) { $1.store = $0 }
    static let also = RunOption(
        "also",
        value: "name",
        help: "Hold this lock too, all or none. Repeatable."
    ) {
        $1.also.append(try NameArgument.lockName($0))
    }
    static let oneOf = RunOption(
        "one-of",
        value: "a,b,...",
        help: "Hold one resource of this pool. The command finds it in DLOCK_RESOURCE."
    ) { $1.pool.resources += try PoolArguments.readList($0) }
    static let count = RunOption(
        "count",
        value: "number",
        help: "With --one-of: hold this many resources, all or none (default: 1)."
    ) { $1.pool.count = try number($0) }
    static let pick = RunOption(
        "pick",
        value: "rule",
        help: "With --one-of: take the first free resource of the list (first, the default), or any (random)."
    ) { $1.pool.pick = try PoolArguments.readPick($0) }
    static let lease = RunOption(
        "lease",
        value: "lease",
        help: "Run under leases from 'dlock acquire', in place of a name. They are renewed, and stay held afterwards."
    ) {
        $1.leases += try LeaseArgument.read($0)
    }
    static let wait = RunOption("wait", "w", value: "duration", help: WaitOptions.waitHelp) {
        $1.wait = try DurationArgument.read($0)
    }
    static let noWait = RunOption("no-wait", "n", help: WaitOptions.noWaitHelp) { $1.noWait = true }
    static let next = RunOption(
        "next",
        help: "Wait ahead of all ordinary waiters. In files and ZooKeeper only with --one-of and one resource."
    ) { $1.goesNext = true }
    static let shared = RunOption("shared", "s", help: "Share the lock with other commands that use --shared.") {
        $1.shared = true
    }
    static let exclusive = RunOption("exclusive", "x", "e", help: "Hold the lock exclusively (default).") {
        $1.exclusive = true
    }
    static let permits = RunOption(
        "permits",
        value: "number",
        help: "Use a semaphore: allow at most this many holders."
    ) { $1.permits = try number($0) }
    static let holdAtLeast = RunOption(
        "hold-at-least",
        value: "duration",
        help: "Keep the lock at least this long, even if the command ends sooner."
    ) { $1.holdAtLeast = try DurationArgument.read($0) }
    static let holdAtMost = RunOption(
        "hold-at-most",
        value: "duration",
        help: "End the command within this time: first with TERM, then with KILL. -k can move TERM earlier."
    ) { $1.holdAtMost = try DurationArgument.read($0) }
    static let yieldSignal = RunOption(
        "yield-signal",
        value: "signal",
        help:
            "Send this signal, such as USR1, when others wait. The command must handle it."
    ) { $1.yieldSignal = try SignalArgument.read($0) }
    static let replaceable = RunOption(
        "replaceable",
        help: "End the command when another waits: with TERM, and after the time of -k with KILL."
    ) { $1.isReplaceable = true }
    static let conflictExitCode = RunOption(
        "conflict-exit-code",
        "E",
        value: "code",
        help: "\(WaitOptions.conflictHelp) (default: 75)"
    ) { $1.conflictExitCode = try number($0) }
    static let alertAfter = RunOption(
        "alert-after",
        value: "duration",
        help: "On giving up, report a holder older than this and exit with 75, even with -q and -E."
    ) { $1.alertAfter = try DurationArgument.read($0) }
    static let onceEach = RunOption(
        "once-each",
        value: "period",
        help: "Run only once each hour, day, week (from Monday) or month, across all machines."
    ) { text, request in
        guard let period = CalendarPeriod(rawValue: text.withoutUnseenEnds) else {
            throw ValidationError("it is hour, day, week or month; --once-per takes a duration")
        }
        request.onceEach = period
    }
    static let zone = RunOption(
        "zone",
        value: "zone",
        help: "The time zone of --once-each, such as Europe/Berlin (default: UTC)."
    ) {
        $1.zone = $0.withoutUnseenEnds
    }
    static let oncePer = RunOption(
        "once-per",
        value: "duration",
        help:
            "Run only once in each period of this length. Days begin at 00:00 UTC, weeks on Thursday."
    ) { $1.oncePer = try DurationArgument.read($0) }
    static let slot = RunOption(
        "slot",
        value: "text",
        help: "Run only once for this text, such as a version."
    ) { $1.slot = $0 }
    static let atLeastOnce = RunOption(
        "at-least-once",
        help: "Retry a run that has failed or was interrupted."
    ) { $1.atLeastOnce = true }
    static let alreadyDoneExitCode = RunOption(
        "already-done-exit-code",
        value: "code",
        help: "The exit code if it has already run. (default: 0)"
    ) { $1.alreadyDoneExitCode = try number($0) }
    static let waitForEnd = RunOption(
        "wait-for-end",
        help: "When running once: wait for a run on another machine, and exit with its code."
    ) { $1.waitForEnd = true }
    static let rerun = RunOption(
        "rerun",
        help: "Run even if it has already run, or is superseded."
    ) { $1.rerun = true }
    static let sequence = RunOption(
        "sequence",
        value: "number",
        help: "Never start after a higher number has started."
    ) { $1.sequence.number = try SequenceArguments.readNumber($0) }
    static let newestOnly = RunOption(
        "newest-only",
        help: "Also step aside if a higher --sequence waits."
    ) { $1.sequence.newestOnly = true }
    static let supersededExitCode = RunOption(
        "superseded-exit-code",
        value: "code",
        help: "The exit code of a superseded run. (default: 0)"
    ) { $1.sequence.exitCode = try number($0) }
    static let resetSequence = RunOption(
        "reset-sequence",
        help: "Store this --sequence, even if it is lower."
    ) { $1.sequence.reset = true }
    static let record = RunOption("record", help: "Record this run for 'dlock history'.") { $1.record = true }
    static let restart = RunOption(
        "restart",
        value: "policy",
        help:
            "Stand by again after the leadership was lost (on-loss, the default), also after the command has ended by itself (always), or never."
    ) { text, request in
        guard let policy = RestartPolicy(rawValue: text) else {
            throw ValidationError("it is on-loss, always or never")
        }
        request.restart = policy
    }
    static let ttl = RunOption(
        "ttl",
        value: "duration",
        help: "The lock expires this long after its last renewal (not in files or ZooKeeper; default: 30s)."
    ) { $1.ttl = try DurationArgument.read($0) }
    static let killAfter = RunOption(
        "kill-after",
        "k",
        value: "duration",
        help: """
            After a signal has ended the command, wait this long for its remaining processes, then kill them (default: 10s). \
            0 kills them at once; 'never' waits forever.
            """
    ) {
        $1.killAfter = try DurationArgument.readLimit($0)
        $1.isKillAfterGiven = true
    }
    static let label = RunOption(
        "label",
        value: "text",
        help: "The holder label that other users see (default: the name of the command)."
    ) { $1.label = $0 }
    static let quiet = RunOption("quiet", "q", help: WaitOptions.quietHelp) { $1.quiet = true }
    static let command = RunOption(
        "command",
        "c",
        value: "line",
        help: "Run this line with the shell in SHELL, or /bin/sh. Can also follow the name."
    ) { $1.shellLine = $0 }

    static func number<Number: FixedWidthInteger>(_ text: String) throws -> Number {
        guard let number = Number(text.withoutUnseenEnds) else { throw ValidationError("it must be a number") }
        return number
    }
}
