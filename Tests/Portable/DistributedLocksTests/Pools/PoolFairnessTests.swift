import COneThread
import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// A random workload on one pool, from clients of different speeds, with drains, requests that go next, and outages.
///
/// While there is room, a quick client's request can pass a slow one's. But once all are at rest, no request may still
/// wait although a later one has been served. So nothing is taken that an earlier waiter needs, and no waiter starves.
@Suite(.enabled(if: dlock_has_one_thread(), "needs DLOCK_ONE_THREAD")) struct PoolFairnessTests {
    private enum Kind {
        case plain, next, drain
    }

    private struct Request {
        let id: Int
        /// Requests of the same step have no order.
        let step: Int
        let kind: Kind
        let count: Int
        let client: Int
        let task: Task<Void, any Error>
        var hasMetOutage = false
    }

    private struct Run {
        static let list = Array(0..<6)
        static let delays: [Duration] = [.milliseconds(1), .milliseconds(1), .milliseconds(10)]

        let pool = PoolTests()
        let seed: UInt64
        var random: SeededGenerator
        var clients: [(line: FaultyStore, locks: LockService)] = []
        var open: [Request] = []
        var lastID = 0
        /// The ids of the requests that have been served, in that order.
        let served = Recorder<Int>()
        /// How often a request was served before one of an earlier step.
        var passes = 0

        var waiting: [Request] { open.filter { !served.all.contains($0.id) } }
        var holding: [Request] { open.filter { served.all.contains($0.id) } }

        init(seed: UInt64) throws {
            self.seed = seed
            random = SeededGenerator(seed: seed)
            clients = Self.delays.indices.map { pool.client(UInt64($0) + 2) }
            for client in clients.indices { try connect(client) }
        }

        func connect(_ client: Int) throws {
            clients[client].line.heal()
            let delay = Fault.delayedRequest(Self.delays[client])
            try clients[client].line.keepInjecting(delay, into: [.acquire, .release, .status])
        }

        mutating func draw(_ range: ClosedRange<Int>) -> Int { .random(in: range, using: &random) }

        mutating func add(_ kind: Kind, in step: Int) throws {
            lastID += 1
            let client = draw(0...clients.count - 1)
            let count = kind == .plain ? max(1, draw(-1...3)) : 1
            let locks = clients[client].locks
            let list = kind == .next ? [draw(0...Self.list.count - 1)] : Self.list
            let resources = try locks.pool("gpu", of: list, options: LockOptions(goesNext: kind == .next))
            let hold: @Sendable () async throws -> Void = { [served, clock = pool.clock, lastID] in
                served.add(lastID)
                try await clock.sleep(for: .seconds(1_000_000))
            }
            let task = Task {
                guard kind != .drain else { return try await locks.lock("gpu").withLock { _ in try await hold() } }
                try await resources.withResources(count: count) { _, _ in try await hold() }
            }
            open.append(Request(id: lastID, step: step, kind: kind, count: count, client: client, task: task))
        }

        mutating func end(_ requests: some Sequence<Request>) {
            for request in requests {
                request.task.cancel()
                open.removeAll { $0.id == request.id }
            }
        }

        mutating func releaseSome() {
            let holders = holding.shuffled(using: &random)
            end(holders.prefix(draw(0...Self.list.count)))
        }

        /// The client's requests fail for a second, while the others go on.
        mutating func outage(of client: Int) async throws {
            for index in open.indices where open[index].client == client { open[index].hasMetOutage = true }
            try clients[client].line.keepInjecting(.lostRequest, into: [.acquire, .release, .status])
            releaseSome()
            await pool.clock.advance(by: .seconds(1))
            try connect(client)
            await pool.clock.advance(by: OutagePause.length * 2)
        }

        mutating func perform(step: Int) async throws {
            let formerWaiters = waiting.filter { $0.kind == .plain }
            switch draw(0...11) {
            case 0: try add(.drain, in: step)
            case 1: try add(.next, in: step)
            case 2: try await outage(of: draw(0...clients.count - 1))
            case 3: end(waiting.shuffled(using: &random).prefix(1))
            default:
                releaseSome()
                for _ in 0..<draw(1...3) { try add(.plain, in: step) }
            }
            await pool.clock.advance(by: .seconds(1))
            let newcomers = open.filter { $0.step == step && $0.kind == .plain }.map(\.id)
            let rest = served.all.drop { !newcomers.contains($0) }
            passes += formerWaiters.count { rest.contains($0.id) }
        }

        func check(step: Int) {
            let place: Comment = "seed \(seed), step \(step)"
            let latest = holding.filter { $0.kind == .plain }.map(\.step).max() ?? 0
            let passed = waiting.filter { $0.kind == .plain && !$0.hasMetOutage && $0.step < latest }
            #expect(passed.map(\.id) == [], place)

            guard open.allSatisfy({ $0.kind != .drain }), waiting.allSatisfy({ $0.kind == .plain }) else { return }
            let free = Self.list.count - holding.map(\.count).reduce(0, +)
            #expect(free < waiting.map(\.count).max() ?? .max, place)
        }

        /// Releases each grant, until all requests have had theirs.
        mutating func finish() async throws {
            for _ in 0...open.count where !open.isEmpty {
                end(holding)
                await pool.clock.advance(by: .seconds(1))
            }
            #expect(open.map(\.id) == [], "seed \(seed)")
            #expect(try await pool.store.list().isEmpty, "seed \(seed)")
            end(open)
        }
    }

    @Test func `No waiter starves, although later requests pass it`() async throws {
        var passes = 0
        for seed in 0..<4 as Range<UInt64> {
            var run = try Run(seed: seed)
            for step in 1...25 {
                try await run.perform(step: step)
                run.check(step: step)
            }
            try await run.finish()
            passes += run.passes
        }
        #expect(passes > 0)
    }
}
