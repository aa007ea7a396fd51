import ArgumentParser
import DistributedLocks

/// `--hold-at-most` and `--kill-after`: how long work may run under its locks, and how long it has to end.
struct HoldLimits: Sendable {
    var holdAtMost: Duration?
    /// `nil` for never.
    var killAfter: Duration? = .seconds(10)
    var isKillAfterGiven = false

    /// The time of `--kill-after`, if the command line has one.
    var explicitKillAfter: Duration? { isKillAfterGiven ? killAfter : nil }

    func validate() throws {
        if let holdAtMost, holdAtMost <= .zero { throw ValidationError("--hold-at-most must be longer than 0") }
    }

    /// Warns if the work gets less time to end than `--kill-after` says.
    func warn() {
        guard let holdAtMost, isKillAfterGiven else { return }
        let time = LossPlan.cleanupTime(holdAtMost: holdAtMost, killAfter: killAfter)
        if let killAfter, killAfter <= time { return }
        Console.error(
            """
            warning: --kill-after does not fit into half of --hold-at-most; at that limit, KILL follows TERM after \
            \(time.shortText)
            """
        )
    }

}

extension CommandOption<HoldLimits> {
    static let holdAtMost = Self(
        "hold-at-most",
        value: "duration",
        help: "End the command within this time: first with TERM, then with KILL. -k can move TERM earlier."
    ) { $1.holdAtMost = try DurationArgument.read($0) }
    static let killAfter = Self(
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
}
