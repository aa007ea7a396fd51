import ArgumentParser

/// The help of `dlock run`. ``OptionReader`` reads its command line.
struct RunCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Run a command while holding a lock.",
        usage: """
            dlock run [<options>] <name> [--] <command> ...
            dlock run [<options>] <name> -c <line>
            dlock run [<options>] --lease <lease> <command> ...
            """,
        discussion: """
            Examples:
              dlock run backup -- pg_dump mydb
              dlock run --wait 30s --store redis://db1 backup -- ./job
              dlock run --once-each day report -- ./report.sh

            dlock waits in a queue for the lock. Then it runs the command with the same terminal, signals and exit code as without dlock. \
            If the lock is lost, dlock terminates the command before another client can acquire it, and exits with 80.

            The command finds the name of the lock in DLOCK_NAME, and its fencing token in DLOCK_TOKEN.

            Durations are written 500ms, 30s, 5m, 2h or 1d; a bare number counts seconds.
            """
    )

    @Option(.store) var store: String?
    @Option(.also) var also: [String] = []
    @Option(.oneOf) var oneOf: [String] = []
    @Option(.count) var count: String?
    @Option(.pick) var pick: String?
    @Option(.lease) var lease: [String] = []
    @Option(.wait) var wait: String?
    @Flag(.noWait) var noWait = false
    @Flag(.shared) var shared = false
    @Flag(.exclusive) var exclusive = false
    @Option(.permits) var permits: String?
    @Option(.holdAtLeast) var holdAtLeast: String?
    @Option(.holdAtMost) var holdAtMost: String?
    @Option(.yieldSignal) var yieldSignal: String?
    @Option(.conflictExitCode) var conflictExitCode: String?
    @Option(.onceEach) var onceEach: String?
    @Option(.zone) var zone: String?
    @Option(.oncePer) var oncePer: String?
    @Option(.slot) var slot: String?
    @Flag(.atLeastOnce) var atLeastOnce = false
    @Option(.alreadyDoneExitCode) var alreadyDoneExitCode: String?
    @Flag(.waitForEnd) var waitForEnd = false
    @Option(.sequence) var sequence: String?
    @Flag(.newestOnly) var newestOnly = false
    @Option(.supersededExitCode) var supersededExitCode: String?
    @Flag(.resetSequence) var resetSequence = false
    @Flag(.rerun) var rerun = false
    @OptionGroup var common: CommandOptions
}
