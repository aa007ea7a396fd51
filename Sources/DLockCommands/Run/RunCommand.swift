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
              dlock run --once-each day --store redis://db1 report -- ./report.sh

            dlock waits in a queue for the lock, and runs the command with the same terminal, signals and exit code as without \
            dlock. It sets DLOCK_NAME to the name, and DLOCK_TOKEN to the fencing token.

            If the lock is lost, dlock terminates the command and exits with 80. It does so before the lease expires. After a \
            forced release the next holder may overlap.
            """
    )

    @OptionGroup(title: HelpSection.common) var common: Common
    @OptionGroup(title: HelpSection.kinds) var kinds: KindOptions
    @OptionGroup(title: HelpSection.kinds) var leases: Leases
    @OptionGroup(title: HelpSection.pools) var pools: PoolOptions
    @OptionGroup(title: HelpSection.once) var once: Once
    @OptionGroup(title: HelpSection.sequences) var sequences: Sequences
    @OptionGroup(title: HelpSection.holding) var holding: Holding
    @OptionGroup(title: HelpSection.reporting) var reporting: Reporting
    @OptionGroup var arguments: CommandArguments
}

extension RunCommand {
    struct Common: ParsableArguments {
        @Option(.wait) var wait: String?
        @Flag(.noWait) var noWait = false
        @Option(.store) var store: String?
        @Option(.command) var shellLine: String?
        @Option(.holdAtMost) var holdAtMost: String?
        @Flag(.quiet) var quiet = false
    }

    struct Leases: ParsableArguments {
        @Option(.lease) var lease: [String] = []
    }

    struct Once: ParsableArguments {
        @Option(.onceEach) var onceEach: String?
        @Option(.zone) var zone: String?
        @Option(.oncePer) var oncePer: String?
        @Option(.slot) var slot: String?
        @Option(.period) var period: String?
        @Flag(.atLeastOnce) var atLeastOnce = false
        @Flag(.waitForEnd) var waitForEnd = false
        @Flag(.rerun) var rerun = false
        @Option(.alreadyDoneExitCode) var alreadyDoneExitCode: String?
    }

    struct Sequences: ParsableArguments {
        @Option(.sequence) var sequence: String?
        @Flag(.newestOnly) var newestOnly = false
        @Flag(.resetSequence) var resetSequence = false
        @Option(.supersededExitCode) var supersededExitCode: String?
    }

    struct Holding: ParsableArguments {
        @Option(.ttl) var ttl: String?
        @Option(.holdAtLeast) var holdAtLeast: String?
        @Option(.yieldSignal) var yieldSignal: String?
        @Flag(.replaceable) var replaceable = false
        @Option(.killAfter) var killAfter: String?
    }

    struct Reporting: ParsableArguments {
        @Option(.conflictExitCode) var conflictExitCode: String?
        @Option(.alertAfter) var alertAfter: String?
        @Option(.label) var label: String?
        @Flag(.record) var record = false
    }
}
