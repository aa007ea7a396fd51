import ArgumentParser
import DistributedLocks

/// `dlock bench`.
struct BenchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bench",
        abstract: "Measure a store, and check that its locks are correct.",
        usage: "dlock bench [<options>]",
        discussion: """
            Example:
              dlock bench --store redis://db1 --scenario handoff

            Scenarios:
              cycle     one task acquires and releases one lock
              parallel  many tasks do so, each with its own lock
              scoped    the same, with withLock
              yielding  as scoped, with a body that suspends once
              fresh     as parallel, with a new name for each lock
              handoff   many clients take turns with one lock
              readers   many tasks share one lock as readers
              permits   many tasks share one lock with permits
              pair      one task acquires and releases two locks
              leaders   many clients take turns as the leader
              pool      many clients take turns in a full pool

            The exit code is 1 if a lock had two holders at once, or a fencing token did not increase.
            """
    )

    @OptionGroup var store: StoreOptions
    @Option(help: "Measure only this scenario (default: the first three).")
    var scenario: BenchScenario?
    @Option(
        help: ArgumentHelp(
            "The number of clients or tasks (default: 1, 64 and 10). A scenario that cannot have it takes the nearest number.",
            valueName: "number"
        )
    )
    var clients: Int?
    @Option(help: ArgumentHelp("The size of the pool in the scenario pool (default: 10).", valueName: "number"))
    var resources: Int?
    @Option(
        help: ArgumentHelp("Measure each scenario for this long (default: 5s).", valueName: "duration"),
        transform: DurationArgument.read
    )
    var duration = Duration.seconds(5)
    @Flag(help: "Run the tasks on the threads of the store's connection. Programs can do so to save thread switches.")
    var besideConnection = false
    @Flag(help: "Print a JSON object for each scenario.")
    var json = false

    func validate() throws {
        if let clients { try check(clients) }
        guard resources == nil || scenario == .pool else { throw ValidationError("--resources needs --scenario pool") }
        guard (1...PoolLocks.mostResources).contains(resources ?? 1) else {
            throw ValidationError("--resources must be between 1 and \(PoolLocks.mostResources)")
        }
        guard duration > .zero else { throw ValidationError("--duration must be longer than 0") }
    }

    func run() async throws {
        try SignalSource.obeyDefaults()
        let choice = try store.choice
        var violations = 0
        for scenario in scenarios {
            let result = try await Benchmark(
                store: choice,
                scenario: scenario,
                clients: clients.map(scenario.nearest(to:)) ?? scenario.standardClients,
                duration: duration,
                isBesideConnection: besideConnection,
                resources: resources ?? 10
            ).run()
            violations += result.violations
            let report = BenchReport(result: result, style: Style(forTerminal: Console.outputIsTerminal))
            (json ? [result.json.line] : report.lines).forEach(Console.line)
        }
        if violations > 0 {
            Console.error(
                "the store failed: \(violations) times a lock had two holders, or a fencing token did not increase"
            )
            throw ExitCode(1)
        }
    }

    /// Refuses a number of clients that the named scenario, or no scenario at all, can have.
    private func check(_ clients: Int) throws {
        guard !scenarios.contains(where: { $0.possibleClients.contains(clients) }) else { return }
        guard let scenario else { throw ValidationError("--clients must be between 1 and 10000, not \(clients)") }
        let possible = scenario.possibleClients
        let range =
            possible.count == 1 ? "has one task" : "takes \(possible.lowerBound) to \(possible.upperBound) clients"
        throw ValidationError(
            "the scenario \(scenario.rawValue) \(range), not \(clients); name another with --scenario, or another number"
        )
    }

    private var scenarios: [BenchScenario] { scenario.map { [$0] } ?? BenchScenario.standard }
}
