import DistributedLocks
import DistributedLocksTesting
import Foundation
import TestSupport

/// Processes of this library and of others that contend for a few locks of real servers, while faults happen.
///
/// The processes write down what their users see, and when; the history is checked in the end. The seed decides which
/// faults happen to which processes, and what users want, not when processes run: the same seed is not the same run.
package final class ChaosRun: Sendable {
    private struct State {
        var workers: [ChaosWorker] = []
        var lastNumber = 0
        var records: [ChaosRecord] = []
        /// Decides which processes a fault hits.
        var victims: SeededGenerator
    }

    private let places: [ChaosPlace]
    private let options: ChaosOptions
    private let faults: [ChaosFault]
    private let peers: [ChaosPeers]
    /// The wall clock of every third process.
    private let clock: FakeClock
    private let state: Shared<State>

    private init(
        _ places: [ChaosPlace],
        _ options: ChaosOptions,
        _ faults: [ChaosFault],
        _ peers: [ChaosPeers]
    ) async throws {
        (self.places, self.options, self.faults, self.peers) = (places, options, faults, peers)
        clock = try await blocking { try FakeClock() }
        state = Shared(State(victims: SeededGenerator(seed: options.seed &+ 1)))
    }

    /// Lets faults happen, and checks what the processes have seen.
    ///
    /// - Parameters:
    ///   - places: Where processes run, and the URL of the store there: the processes are given them in turn.
    ///   - options: How long, and what decides.
    ///   - script: Faults that happen first, each once, with a rest of two leases before it.
    ///   - faults: What happens to servers and to the network. What happens to processes comes by itself.
    ///   - peers: Processes of other libraries, and of `dlock`.
    ///   - remains: What is left in the servers.
    /// - Returns: What was found.
    /// - Throws: What a fault throws that cannot happen, or if a process cannot be started.
    package static func run(
        at places: [ChaosPlace],
        _ options: ChaosOptions = ChaosOptions(),
        script: [ChaosFault] = [],
        faults: [ChaosFault],
        peers: [ChaosPeers] = [],
        remains: () async throws -> [String]
    ) async throws -> ChaosReport {
        var clients: [ChaosClients] = []
        if options.hasClients, let name = options.names.last {
            clients = [try ChaosClients(at: places[0].url, name, for: options.duration)]
        }
        let peers = peers + clients.map(\.peers)
        let run = try await ChaosRun(places, options, faults, peers)
        // The faults refer to the run, which would keep its processes and their folders for ever.
        defer { run.state.withLock { $0.records = [] } }
        for _ in 0..<options.processes { try await run.startWorker() }
        try await PeerProcess.begin(peers.flatMap(\.processes))
        for fault in script {
            try await Task.sleep(for: options.ttl * 2)
            try await run.make(fault, lasting: .zero)
        }
        try await run.disturb()
        let ended = PeerProcess.now
        let failures = await run.calm()
        for summary in clients { print("\n\(summary)") }
        var left: [String] = []
        // The report names what is left. A longer wait would let a leaked claim expire unnoticed.
        _ = try? await poll(for: options.ttl + .seconds(30)) {
            do { left = try await remains() } catch { left = ["something unknown (\(error))"] }
            return left.isEmpty
        }
        var report = run.state.withLock { state in
            ChaosReport(
                options,
                state.records,
                state.workers.map(\.transcript),
                peers: peers.enumerated().flatMap { $1.holds(firstID: 1_000_000_000 * ($0 + 1)) },
                faultsEnded: ended,
                finished: PeerProcess.now,
                remains: left
            )
        }
        report.add(failures)
        return report
    }

    // MARK: Faults

    private func disturb() async throws {
        var random = SeededGenerator(seed: options.seed)
        let all = faults + processFaults + clockFaults
        let end = ContinuousClock.now + options.duration
        try await rest(&random)
        while goesOn(plannedEnd: end) {
            let fault = all[Int.random(in: 0..<all.count, using: &random)]
            let longest = Int.random(in: 0..<4, using: &random) == 0 ? options.ttl * 2 : options.ttl / 3
            let duration = longest * Double.random(in: 0.05...1, using: &random)
            try await make(fault, lasting: duration)
            try await rest(&random)
        }
    }

    private func make(_ fault: ChaosFault, lasting duration: Duration) async throws {
        let begin = PeerProcess.now
        try await fault.happen(duration)
        let record = ChaosRecord(fault: fault, begin: begin, end: PeerProcess.now)
        state.withLock { $0.records.append(record) }
    }

    /// On a busy machine a short run has too few grants to be checked. It then lasts up to `waitTimeout` longer.
    private func goesOn(plannedEnd end: ContinuousClock.Instant) -> Bool {
        let now = ContinuousClock.now
        if now < end { return true }
        guard now < end + waitTimeout else { return false }
        // Only the report knows which grants a fault has excused. Those do not count.
        let time = PeerProcess.now
        let (records, workers) = state.withLock { ($0.records, $0.workers) }
        let transcripts = workers.map(\.transcript)
        let report = ChaosReport(
            options,
            records,
            transcripts,
            peers: [],
            faultsEnded: time,
            finished: time,
            remains: []
        )
        return report.grants < ChaosReport.fewestGrants
    }

    /// Between two faults: seldom so long that everything is as before.
    private func rest(_ random: inout SeededGenerator) async throws {
        let longest = Int.random(in: 0..<3, using: &random) == 0 ? options.ttl * 2 : options.ttl / 4
        try await Task.sleep(for: longest * Double.random(in: 0...1, using: &random))
    }

    /// What happens to processes.
    private var processFaults: [ChaosFault] {
        [
            ChaosFault("a process killed") { [self] _ in try await replace(1) },
            ChaosFault("half of the processes killed") { [self] _ in try await replace(options.processes / 2) },
            ChaosFault("a process stopped") { [self] in try await pause(1, for: $0) },
            ChaosFault("half of the processes stopped") { [self] in try await pause(options.processes / 2, for: $0) },
            ChaosFault("all processes stopped") { [self] in try await pause(options.processes, for: $0) },
            ChaosFault("more processes, which are killed") { [self] duration in
                for _ in 0..<4 { try await startWorker() }
                try await Task.sleep(for: duration)
                for worker in living.suffix(4) { try await worker.kill() }
            },
        ]
    }

    /// What happens to the wall clocks of processes, by which no lease may be measured.
    private var clockFaults: [ChaosFault] {
        [(-1, "behind"), (1, "ahead")].map { sign, words in
            ChaosFault("the wall clocks of some processes \(words)") { [clock] duration in
                try clock.set(ahead: .seconds(sign * 3_600))
                try await Task.sleep(for: duration)
                try clock.set(ahead: .zero)
            }
        }
    }

    private var living: [ChaosWorker] { state.withLock { $0.workers.filter { !$0.isDead } } }

    private func startWorker() async throws {
        let number = state.withLock { state in
            state.lastNumber += 1
            return state.lastNumber
        }
        let worker = try await ChaosWorker(
            number,
            at: places[number % places.count],
            options,
            clock: number.isMultiple(of: 3) ? clock : nil
        )
        state.withLock { $0.workers.append(worker) }
    }

    /// So many of the processes that live.
    private func victims(_ count: Int) -> some Sequence<ChaosWorker> {
        let living = living
        return state.withLock { living.shuffled(using: &$0.victims) }.prefix(count)
    }

    private func replace(_ count: Int) async throws {
        for worker in victims(count) { try await worker.kill() }
        for _ in 0..<count { try await startWorker() }
    }

    private func pause(_ count: Int, for duration: Duration) async throws {
        let chosen = victims(count)
        for worker in chosen { try await worker.pause() }
        try await Task.sleep(for: duration)
        for worker in chosen { worker.resume() }
    }

    // MARK: The end

    /// Waits until all users have ended what they have begun. Processes of this library that do not end are found by
    /// the report.
    ///
    /// - Returns: What went wrong with processes that crashed, and with peers.
    private func calm() async -> [String] {
        for worker in living { worker.stop() }
        _ = try? await poll(for: options.livenessLimit) {
            living.allSatisfy { $0.isFinished || $0.failure != nil }
        }
        var failures = living.compactMap(\.failure)
        for peer in peers { failures += await peer.failures() }
        return failures
    }
}
