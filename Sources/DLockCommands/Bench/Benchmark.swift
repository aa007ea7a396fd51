import DistributedLocks
import Logging
import SystemCLibrary

/// One measurement of `dlock bench`: `clients` tasks repeat the operation of a scenario on one store for `duration`.
///
/// Connecting, warming up and closing lie outside the measured time. The lock names are random, so that a run does not
/// meet the locks of other programs.
struct Benchmark: Sendable {
    let store: StoreChoice
    let scenario: BenchScenario
    let clients: Int
    let duration: Duration
    /// Whether each task runs on its store's executor, the event loop of the connection.
    let isBesideConnection: Bool
    /// The size of the pool.
    let resources: Int

    func run() async throws -> BenchResult {
        let stores = try openStores()
        let services = stores.map { store in
            var configuration = LockConfiguration()
            configuration.logger = .silent
            configuration.allowsBodiesOnEventLoop = isBesideConnection
            return LockService(store, configuration: configuration)
        }
        let run = "dlock-bench-" + String(RandomSource.system.next(), radix: 36)
        let names = (0..<clients).map { scenario.sharesName ? run : "\(run)-\($0)" }
        try await warmUp(services, names)
        let occupants = scenario == .pool ? try await occupy(run, services[0]) : nil
        let clock = services[0].clock
        let referee = BenchReferee(clock: clock, seesQueue: scenario != .leaders)
        let cpu = Self.cpuSeconds()
        let start = clock.now
        let end = start.advanced(by: duration)
        let tally = try await withThrowingTaskGroup(of: BenchClient.Tally.self) { group in
            for (number, name) in names.enumerated() {
                let service = services[number % services.count]
                let client = BenchClient(
                    number: number,
                    service: service,
                    name: name,
                    resources: resources,
                    referee: referee,
                    end: end
                )
                // Even a preference of `nil` makes each suspension of a task slower.
                if isBesideConnection {
                    group.addTask(executorPreference: stores[number % stores.count].executor) {
                        try await client.play(scenario, among: clients)
                    }
                } else {
                    group.addTask { try await client.play(scenario, among: clients) }
                }
            }
            return try await group.reduce(into: BenchClient.Tally()) { $0.add($1) }
        }
        let seconds = start.duration(to: clock.now).seconds
        let cpuUsed = Self.cpuSeconds() - cpu
        await occupants?.release()
        for service in services { await service.close() }
        let verdict = referee.verdict
        return BenchResult(
            store: stores[0].label,
            scenario: scenario,
            clients: clients,
            active: tally.active,
            operations: tally.operations,
            seconds: seconds,
            latencies: scenario.isContended ? verdict.latencies : tally.latencies,
            overtakings: verdict.overtakings,
            violations: tally.violations + verdict.violations,
            clientCPUSeconds: cpuUsed
        )
    }

    /// Holds all resources of the pool but one, so that the clients compete for the last. The leases are long, so that
    /// they need few renewals.
    private func occupy(_ name: String, _ service: LockService) async throws -> LeaseGroup? {
        guard resources > 1 else { return nil }
        let options = LockOptions(ttl: .seconds(600))
        let pool = try PoolLocks(service, LockName(name), resources: (0..<resources).map(String.init), options: options)
        return try await pool.acquire(count: resources - 1, .unlimited)
    }

    /// Opens a store for each client of a contended scenario, and otherwise one for all. Clients of the memory store
    /// always share one instance, since two instances would not exclude each other.
    private func openStores() throws -> [any LockStore] {
        let isShared = store.kind?.isWithinProcess == true
        let count = scenario.isContended && !isShared ? clients : 1
        let stores = try (0..<count).map { _ in try store.store.open(.silent) }
        return scenario.isContended && isShared ? Array(repeating: stores[0], count: clients) : stores
    }

    /// Has each client acquire its lock once, so that all connections and files are open at the start.
    private func warmUp(_ services: [LockService], _ names: [String]) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (index, name) in names.enumerated() {
                let service = services[index % services.count]
                group.addTask {
                    await (try await scenario.lock(name, of: service, clients: clients).acquire()).release()
                }
            }
            try await group.waitForAll()
        }
    }

    /// The processor time of this process so far.
    private static func cpuSeconds() -> Double {
        var time = timespec()
        clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }
}
