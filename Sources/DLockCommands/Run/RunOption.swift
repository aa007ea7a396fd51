import ArgumentParser
import DistributedLocks

/// An option of `dlock run` or `dlock lead`.
typealias RunOption = CommandOption<Invocation>

extension RunOption {
    /// The options of `dlock run`.
    static let ofRun: [RunOption] = {
        let request: [RequestOption] = [
            .store, .also, .oneOf, .count, .pick, .wait, .noWait, .shared, .exclusive, .permits, .holdAtLeast,
            .alertAfter, .next, .conflictExitCode, .sequence, .newestOnly, .supersededExitCode, .resetSequence, .rerun,
            .ttl, .label, .quiet,
        ]
        let own = [
            lease, yieldSignal, replaceable, onceEach, zone, oncePer, slot, period, atLeastOnce, alreadyDoneExitCode,
            waitForEnd, record, command,
        ]
        return all(request: request, limits: [.holdAtMost, .killAfter], own: own)
    }()
    /// The options of `dlock run --lease`.
    static let ofStep = all(
        request: [.store, .ttl, .quiet],
        limits: [.holdAtMost, .killAfter],
        own: [lease, yieldSignal, record, command]
    )
    /// The options of `dlock lead`.
    static let ofLead = all(
        request: [.store, .ttl, .label, .quiet],
        limits: [.killAfter],
        own: [restart, record, command]
    )

    private static func all(request: [RequestOption], limits: [CommandOption<HoldLimits>], own: [Self]) -> [Self] {
        of(\.request, request) + of(\.limits, limits) + own
    }

    static let lease = RunOption(
        "lease",
        value: "lease",
        help: "Run under leases from 'dlock acquire', in place of a name. They are renewed, and stay held afterwards."
    ) {
        $1.leases += try LeaseArgument.read($0)
    }
    static let yieldSignal = RunOption(
        "yield-signal",
        value: "signal",
        help:
            "Send this signal, such as USR1, when others wait. The command must handle it."
    ) { $1.yieldSignal = try SignalArgument.read($0) }
    static let replaceable = RunOption(
        "replaceable",
        help:
            "End the command (TERM, after -k KILL) when another waits; with --sequence, one that is not older."
    ) { $1.isReplaceable = true }
    static let onceEach = RunOption(
        "once-each",
        value: "period",
        help: "Run only once each hour, day, week (from Monday) or month, across all machines."
    ) { text, invocation in
        guard let period = CalendarPeriod(rawValue: text.withoutUnseenEnds) else {
            throw ValidationError("it is hour, day, week or month; --once-per takes a duration")
        }
        invocation.job.onceEach = period
    }
    static let zone = RunOption(
        "zone",
        value: "zone",
        help: "The time zone of --once-each, such as Europe/Berlin (default: UTC)."
    ) {
        $1.job.zone = $0.withoutUnseenEnds
    }
    static let oncePer = RunOption(
        "once-per",
        value: "duration",
        help:
            "Run only once in each period of this length. Days begin at 00:00 UTC, weeks on Thursday."
    ) { $1.job.oncePer = try DurationArgument.read($0) }
    static let slot = RunOption(
        "slot",
        value: "text",
        help: "Run only once for this text, such as a version."
    ) { $1.job.slot = $0 }
    static let period = RunOption(
        "period",
        value: "date",
        help: "Run or repeat this period, such as 2027-01-07."
    ) { $1.job.period = $0 }
    static let atLeastOnce = RunOption(
        "at-least-once",
        help: "Retry a run that has failed or was interrupted."
    ) { $1.job.atLeastOnce = true }
    static let alreadyDoneExitCode = RunOption(
        "already-done-exit-code",
        value: "code",
        help: "The exit code of a skip (default: that of the run)."
    ) { $1.job.alreadyDoneExitCode = try number($0) }
    static let waitForEnd = RunOption(
        "wait-for-end",
        help: "Wait for a period's run on another machine."
    ) { $1.job.waitForEnd = true }
    static let record = RunOption("record", help: "Record this run for 'dlock history'. A job always is.") {
        $1.record = true
    }
    static let restart = RunOption(
        "restart",
        value: "policy",
        help:
            "Stand by again after the leadership was lost (on-loss, the default), also after the command has ended by itself (always), or never. With never, a loss exits with 80."
    ) { text, invocation in
        guard let policy = RestartPolicy(rawValue: text) else {
            throw ValidationError("it is on-loss, always or never")
        }
        invocation.restart = policy
    }
    static let command = RunOption(
        "command",
        "c",
        value: "line",
        help: "Run this line with the shell in SHELL, or /bin/sh. Can also follow the name."
    ) { $1.shellLine = $0 }
}
