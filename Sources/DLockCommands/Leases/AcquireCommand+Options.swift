import ArgumentParser
import DistributedLocks

/// The options of `dlock acquire`, by their headings in the help.
extension AcquireCommand {
    var request: Request {
        get throws {
            try Request(
                store: store.store,
                name: lock.lockName,
                also: kind.also.map(NameArgument.lockName),
                pool: poolOptions.arguments,
                sequence: sequenceOptions.arguments,
                rerun: sequenceOptions.rerun,
                shared: kind.shared,
                exclusive: kind.exclusive,
                permits: kind.permits,
                goesNext: kind.next,
                wait: waiting.wait,
                noWait: waiting.noWait,
                conflictExitCode: waiting.conflictExitCode,
                ttl: term.ttl,
                label: reporting.label,
                quiet: waiting.quiet
            )
        }
    }

    struct Term: ParsableArguments {
        @Option(
            help: ArgumentHelp("The lock expires after this long, unless it is renewed.", valueName: "duration"),
            transform: DurationArgument.read
        )
        var ttl: Duration
    }

    struct Kind: ParsableArguments {
        @Flag(.exclusive) var exclusive = false
        @Flag(.shared) var shared = false
        @Option(help: ArgumentHelp(RequestOption.permits.help, valueName: "number"))
        var permits: Int?
        @Flag(.next) var next = false
        @Option(.also) var also: [String] = []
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
            help: ArgumentHelp(RequestOption.count.help, valueName: "number"),
            transform: { try RequestOption.number($0) as Int }
        )
        var count: Int?
        @Option(help: ArgumentHelp(RequestOption.pick.help, valueName: "rule"), transform: PoolArguments.readPick)
        var pick: ResourcePick?

        var arguments: PoolArguments { PoolArguments(resources: oneOf.flatMap(\.self), count: count, pick: pick) }
    }

    struct Sequences: ParsableArguments {
        @Option(
            help: ArgumentHelp(RequestOption.sequence.help, valueName: "number"),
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
