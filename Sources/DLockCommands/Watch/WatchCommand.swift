import ArgumentParser
import DistributedLocks

/// `dlock watch`.
///
/// It polls at its `--interval`; on Kubernetes it watches. It needs a reachable store to start. It reports later
/// outages, and retries.
struct WatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch",
        abstract: "Show locks live, as they are acquired and released.",
        usage: "dlock watch [<options>] [<name>]",
        discussion: """
            Examples:
              dlock watch
              dlock watch --json backup

            A terminal shows the current state until Ctrl-C. In a pipe, in the background and with --json each change is a line. \
            Changes that are shorter than --interval may be missing.
            """
    )

    @OptionGroup var store: StoreOptions
    @Argument(help: "Show only this lock.")
    var name: String?
    @Option(
        help: ArgumentHelp("Poll the store this often (default: 500ms).", valueName: "duration"),
        transform: DurationArgument.read
    )
    var interval = Duration.milliseconds(500)
    @Option(help: ArgumentHelp("Exit after this many changes.", valueName: "number"))
    var changes: Int?
    @Flag(help: "Print a JSON object for each change.")
    var json = false

    func validate() throws {
        guard interval >= .milliseconds(10) else { throw ValidationError("--interval must be at least 10ms") }
        guard changes.map({ $0 >= 1 }) ?? true else { throw ValidationError("--changes must be at least 1") }
        if let name { try NameArgument.check([name]) }
    }

    func run() async throws {
        let signals = try SignalSource.started()
        let session = WatchSession(
            open: { try store.openIfPresent() },
            name: try name.map(NameArgument.lockName),
            interval: interval,
            isJSON: json,
            changes: changes
        )
        let (result, signal) = await signals.interrupting(beforeStop: session.screen.close) {
            try await session.run()
        }
        if let signal { ChildExit.signalled(signal).endThisProcess() }
        try result.get()
    }
}
