import ArgumentParser
import DistributedLocks

/// The options of `dlock acquire`, grouped by their headings in the help, and the ``Request`` that they make.
///
/// All but `--json` come from ``RequestOption``, the table that `dlock run` uses. ArgumentParser reads this command
/// line, since options may follow the name here, and ``OptionReader`` stops at the name.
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
            required: .ttl,
            help: "The lock expires after this long, unless it is renewed.",
            transform: DurationArgument.read
        )
        var ttl: Duration
    }

    struct Pool: ParsableArguments {
        @Option(
            .oneOf,
            help: "Reserve one resource of this pool. 'dlock run --lease' sets DLOCK_RESOURCE.",
            transform: PoolArguments.readList
        )
        var oneOf: [[String]] = []
        @Option(.count, transform: RequestOption.number) var count: Int?
        @Option(.pick, transform: PoolArguments.readPick) var pick: ResourcePick?

        var arguments: PoolArguments { PoolArguments(resources: oneOf.flatMap(\.self), count: count, pick: pick) }
    }

    struct Sequences: ParsableArguments {
        @Option(.sequence, transform: SequenceArguments.readNumber) var sequence: UInt64?
        @Flag(.newestOnly) var newestOnly = false
        @Flag(.resetSequence) var resetSequence = false
        @Flag(.rerun, help: "With --sequence: acquire even if a higher number has started.")
        var rerun = false
        @Option(.supersededExitCode, help: "Exit with this code if a higher number supersedes this one. (default: 75)")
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
        @Option(.label, help: "The holder label that other users see.")
        var label: String?
        @Flag(help: "Print JSON, a document for each lock.")
        var json = false
    }
}
