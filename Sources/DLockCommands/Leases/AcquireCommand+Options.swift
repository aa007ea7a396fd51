import ArgumentParser
import DistributedLocks

/// The options of `dlock acquire`, by their headings in the help.
extension AcquireCommand {
    struct Term: ParsableArguments {
        @Option(
            help: ArgumentHelp("The lock expires after this long, unless it is renewed.", valueName: "duration"),
            transform: DurationArgument.read
        )
        var ttl: Duration
    }

    struct Kind: ParsableArguments {
        @Flag(help: ArgumentHelp(RunOption.shared.help))
        var shared = false
        @Option(help: ArgumentHelp(RunOption.permits.help, valueName: "number"))
        var permits: Int?
        @Flag(.next) var next = false
        @Option(.also) var also: [String] = []

        var isExclusive: Bool { !shared && permits == nil }
    }

    struct Pool: ParsableArguments {
        @Option(
            help: ArgumentHelp(
                "Reserve one resource of this pool. 'dlock run --lease' sets DLOCK_RESOURCE.",
                valueName: "a,b,..."
            ),
            transform: PoolArguments.readList
        )
        var oneOf: [[String]] = []
        @Option(
            help: ArgumentHelp(RunOption.count.help, valueName: "number"),
            transform: { try RunOption.number($0) as Int }
        )
        var count: Int?
        @Option(help: ArgumentHelp(RunOption.pick.help, valueName: "rule"), transform: PoolArguments.readPick)
        var pick: ResourcePick?

        var arguments: PoolArguments { PoolArguments(resources: oneOf.flatMap(\.self), count: count, pick: pick) }
    }

    struct Sequences: ParsableArguments {
        @Option(
            help: ArgumentHelp(RunOption.sequence.help, valueName: "number"),
            transform: SequenceArguments.readNumber
        )
        var sequence: UInt64?
        @Flag(.newestOnly) var newestOnly = false
        @Flag(.resetSequence) var resetSequence = false
        @Flag(help: "With --sequence: acquire even if a higher number has started.")
        var rerun = false
        @Option(
            help: ArgumentHelp(
                "Exit with this code if a higher number supersedes this one. (default: 75)",
                valueName: "code"
            )
        )
        var supersededExitCode: Int32?

        var arguments: SequenceArguments {
            SequenceArguments(
                number: sequence,
                newestOnly: newestOnly,
                reset: resetSequence,
                exitCode: supersededExitCode
            )
        }
    }

    struct Reporting: ParsableArguments {
        @Option(help: ArgumentHelp("The holder label that other users see.", valueName: "text"))
        var label: String?
        @Flag(help: "Print JSON, a document for each lock.")
        var json = false
    }
}
