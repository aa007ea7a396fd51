import ArgumentParser
import DistributedLocks
import LockStores
import Logging

/// `dlock doctor`.
struct DoctorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Check whether a store is fit to hold locks.",
        usage: "dlock doctor [<options>]",
        discussion: """
            Example:
              dlock doctor --store redis://db1

            Checks the store's configuration, and acquires a test lock. It touches no other lock. It removes \
            its test data if it has the permission. The mark by which clients notice data loss on Redis stays.

            The exit code is 0 if the store is fit, 1 if it is fit with warnings, and 2 if it is not fit. Settings that are hidden \
            from this user do not change the exit code. With --fail-on unfit, warnings give 0.
            """
    )

    @OptionGroup var store: StoreOptions
    @Option(
        help: ArgumentHelp("The lease TTL of your locks (default: 30s).", valueName: "duration"),
        transform: DurationArgument.read
    )
    var ttl = Checkup().ttl
    @Flag(help: "Print JSON.")
    var json = false
    @Option(help: ArgumentHelp("The least severe verdict that makes the exit code non-zero.", valueName: "verdict"))
    var failOn = DoctorReport.Threshold.warning
    /// Only read to be refused: the parser's own message would print a URL with its password.
    @Argument(help: .private)
    var unexpected: [String] = []

    func validate() throws {
        guard unexpected.isEmpty else {
            throw ValidationError("doctor takes no arguments; name the store with --store URL")
        }
    }

    func run() async throws {
        let choice = try store.choice
        var checkup = Checkup()
        (checkup.ttl, checkup.logger) = (ttl, .silent)
        let (result, signal) = try await SignalSource.started().interrupting { [checkup, store = choice.store] in
            try await store.diagnose(checkup)
        }
        if let signal { ChildExit.signalled(signal).endThisProcess() }
        let own = store.findings(about: choice, EnvironmentVariable.value, StoreFile.system)
        let report = DoctorReport(store: choice.store.url, findings: own + (try result.get()))
        if json {
            Console.line(report.json.document)
        } else {
            let style = Style(forTerminal: Console.outputIsTerminal)
            report.lines(style, columns: TextWidth.columns(1)).forEach(Console.line)
        }
        throw ExitCode(report.exitCode(failingOn: failOn))
    }
}
