import DistributedLocks
import DistributedLocksTesting
import TestSupport
import Testing

@testable import ServerSupport

/// A random workload of one program on one name: readers, writers, tries, withdrawals and short timeouts, through
/// broken connections. The calls that remain must be queued in their order, and the others must leave nothing.
@Suite(.timeLimit(.minutes(20))) struct ServeOrderTests {
    private enum Call: CaseIterable {
        case writer, reader, patient, withdrawn, impatient, attempt

        var options: [String: any Sendable] {
            switch self {
            case .writer, .withdrawn: [:]
            case .reader: ["shared": true]
            case .patient: ["timeout_seconds": 600]
            case .impatient: ["timeout_seconds": 0.02]
            case .attempt: ["timeout_seconds": 0]
            }
        }

        var staysQueued: Bool { [.writer, .reader, .patient].contains(self) }
    }

    /// Sends random calls. They wait in `dlock serve` until it has read them all, so that they form runs.
    private func sendCalls(to serve: ServeProcess, _ scene: some Scene, using random: inout SeededGenerator)
        async throws -> [(id: Int, call: Call)]
    {
        let choices = Call.allCases + [.writer, .writer, .reader, .reader]
        var calls: [(id: Int, call: Call)] = []
        scene.network.stall(.requests)
        for _ in 0..<Int.random(in: 4...12, using: &random) {
            let call = choices[Int.random(in: choices.indices, using: &random)]
            let label = "call-\(serve.nextID)"
            calls.append((try serve.request([scene.name], call.options.merging(["label": label]) { $1 }), call))
        }
        #expect(try await serve.answer(to: serve.request([])).error == "invalid")
        scene.network.flow()
        return calls
    }

    private func runRound<S: Scene>(_ scene: S, seed: UInt64) async throws {
        var random = SeededGenerator(seed: seed)
        var options = ClientOptions.patient
        options.hosts = scene.network.address
        let serve = try ServeProcess(scene.target.url(for: options))
        try await serve.release(serve.hold([scene.name]))
        let holder = try await scene.otherLock.acquire()

        // The round waits for neither fault, since the calls may need fewer requests.
        let fault: ProxyRule<S.Target.Wire>.Action = Bool.random(using: &random) ? .swallow : .cutBeforeReply
        scene.proxy.when(nth: Int.random(in: 2...5, using: &random), fault, S.Target.requests(.acquire))
        var calls = try await sendCalls(to: serve, scene, using: &random)
        calls += try await sendCalls(to: serve, scene, using: &random)
        for (id, call) in calls where call == .withdrawn { try await serve.release(id) }
        for (id, call) in calls where call == .impatient || call == .attempt {
            #expect(try await serve.event("ended", of: id).error != nil, "seed \(seed)")
        }

        let expected = calls.filter(\.call.staysQueued).map { "call-\($0.id)" }
        var queue: [String?] = []
        try await retryUntil("the queue of seed \(seed)", details: { "\(queue), not \(expected)" }) {
            queue = try await scene.other.status(of: scene.name).waiters.map(\.holder.label)
            return Set(queue) == Set(expected)
        }
        #expect(queue == expected, "seed \(seed)")

        // The input ends while another run is on its way.
        _ = try await sendCalls(to: serve, scene, using: &random)
        try await serve.close()
        await holder.release()
        await (try scene.otherLock.acquire(timeout: waitTimeout)).release()
    }

    @Test(arguments: [TestedStore.redis, .postgres, .zookeeper])
    func `The calls of one program are queued in their order`(_ store: TestedStore) async throws {
        for seed in 0..<sized(3, soak: 100) as Range<UInt64> {
            try await store.withScene { try await runRound($0, seed: seed) }
        }
    }
}
