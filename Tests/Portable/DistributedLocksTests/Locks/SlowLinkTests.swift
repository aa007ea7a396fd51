import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// Features that need several requests must take few round trips, and end in time, on a slow or silent store. These are
/// pools (named resources; a waiter's entry in their queue is its ticket), sequences (numbered runs, whose highest
/// number is stored in a note) and histories (records of recent holds).
///
/// `far` is the client with the bad connection, and `near` has a good one. A client's `line` is its connection, which
/// takes injected faults. A try is a request that does not wait.
@Suite struct SlowLinkTests {
    private typealias Outcome = Latch<Result<LeaseGroup, any Error>>

    private static let trip = Duration.milliseconds(150)

    private let scene = OnceScene()
    private let clients: [OnceScene.Client]

    init() { clients = scene.clients(31, sparesHistories: false) }

    private var far: LockService { clients[1].service }
    private var near: LockService { clients[0].service }

    private func inject(_ fault: Fault = .delayedRequest(trip), client: Int = 1) throws {
        try clients[client].line.keepInjecting(fault, into: [.acquire, .release, .status, .note, .writeNote])
    }

    private func pool(_ size: Int, on service: LockService) throws -> PoolLocks {
        try PoolLocks(service, LockName("gpu"), resources: (0..<size).map(String.init), options: LockOptions())
    }

    private func start(_ acquire: @escaping @Sendable () async throws -> LeaseGroup) -> Outcome {
        let outcome = Outcome()
        let task = Task { try await acquire() }
        Task { outcome.open(await task.result) }
        return outcome
    }

    private func value(of outcome: Outcome, after time: Duration) async throws -> LeaseGroup {
        await scene.clock.advance(by: time)
        return try #require(outcome.current).get()
    }

    private func error(of outcome: Outcome, after time: Duration) async -> LockError? {
        await #expect(throws: LockError.self) { try await value(of: outcome, after: time) }
    }

    /// Ends all faults, releases the leases, and checks that nothing is left in the store.
    private func end(releasing leases: LeaseGroup...) async throws {
        for client in clients {
            client.line.heal()
            client.line.resume()
        }
        for group in leases { await group.release() }
        await scene.clock.advance(by: .seconds(1))
        #expect(try await near.store.list().isEmpty)
    }

    // MARK: Round trips

    @Test(arguments: [1, 8]) func `Free resources take four round trips`(count: Int) async throws {
        try inject()
        let request = start { try await pool(8, on: far).acquire(count: count, .unlimited) }
        try await end(releasing: value(of: request, after: Self.trip * 4))
    }

    @Test(arguments: [(size: 100, trips: 0.4), (size: 8, trips: 4)])
    func `A crowd takes few round trips for each hold, and shares them while there is room`(size: Int, trips: Double)
        async throws
    {
        try inject()
        let pool = try far.pool("gpu", of: 0..<size)
        let holds = Recorder<Void>()
        let count = 32
        let tasks = (0..<count).map { _ in Task { try await pool.withResource { _, _ in holds.add(()) } } }
        await scene.clock.advance(by: Self.trip * trips * Double(count))
        #expect(holds.count == count)
        try await end()
        for task in tasks { try await task.value }
    }

    @Test func `A ticket that is about to leave is no waiter, and closing waits for it`() async throws {
        try clients[1].line.inject(.stalledRequest, into: .release)
        let held = try await value(of: start { try await pool(2, on: far).acquire(.unlimited) }, after: .zero)
        let status = try await near.status(of: "gpu")
        #expect(status.holders.map(\.resource) == ["0"] && status.waiters.isEmpty)
        try await pool(2, on: far).acquire(.none).release()
        await held.release()

        let closed = Latch<Void>()
        Task { closed.open(await far.close()) }
        await scene.clock.advance(by: Self.trip)
        #expect(closed.current == nil)
        clients[1].line.resume()
        try await closed.value()
    }

    @Test func `A try after a body never meets its own ticket`() async throws {
        try clients[1].line.inject(.delayedRequest(Self.trip), into: .release)
        let pool = try far.pool("gpu", of: [0])
        let task = Task {
            try await pool.withResource { _, _ in }
            return try await pool.withResourceIfAvailable { resource, _ in resource }
        }
        await scene.clock.advance(by: Self.trip)
        #expect(try await task.value == 0)
    }

    @Test func `If one resource is refused, those that were tried with it are released`() async throws {
        let denial = LockError.denied(store: "s", reason: "r")
        try clients[1].line.inject(nil, .refusal(denial), into: .acquire)
        await #expect(throws: denial) { try await pool(3, on: far).acquire(count: 3, .unlimited) }
        try await end()
    }

    @Test func `A sequence takes four round trips, and the next try is not refused`() async throws {
        try inject()
        let group = try far.lock(all: ["nightly"])
        let request = start { try await group.acquire(sequence: 1, of: "nightly") }
        let first = try await value(of: request, after: Self.trip * 4)
        clients[1].line.heal()
        await first.release()
        let next = start { try await group.acquire(sequence: 2, of: "nightly", timeout: .zero) }
        try await end(releasing: value(of: next, after: Self.trip))
    }

    @Test func `The first record takes four round trips, and the next one three`() async throws {
        let held = try await far.lock(all: ["nightly"]).acquire()
        try inject()
        for trips in [4, 3] {
            let result = Latch<Bool>()
            Task { result.open(await HoldRecorder(held, of: far).begin() == nil) }
            await scene.clock.advance(by: Self.trip * trips)
            #expect(result.current == true)
            await scene.clock.advance(by: Self.trip)
        }
        try await end(releasing: held)
    }

    // MARK: Many writers

    @Test(arguments: [0, 40]) func `Thirty jobs start within 5 s, and are all recorded`(seconds: Int) async throws {
        let starts = Recorder<Bool>()
        let ends = Recorder<Bool>()
        var jobs: [(LeaseGroup, HoldRecorder)] = []
        for number in 1...30 {
            let service = clients[number].service
            let held = LeaseGroup(leases: [try await service.readWriteLock("nightly").read.acquire()])
            jobs.append((held, HoldRecorder(held, of: service)))
            try inject(client: number)
        }
        for (held, recorder) in jobs {
            Task {
                starts.add(await recorder.begin() == nil)
                try await scene.clock.sleep(for: .seconds(seconds))
                await held.release()
                ends.add(await recorder.end(.ended(code: 0)) == nil)
            }
        }
        await scene.clock.advance(by: .seconds(5))
        // `begin()` and `end(_:)` return `nil` if the record was written.
        #expect(starts.all == Array(repeating: true, count: 30))
        await scene.clock.advance(by: .seconds(34))
        #expect(clients.dropFirst().allSatisfy { $0.line.callCount(of: .writeNote) > 0 })
        await scene.clock.advance(by: .seconds(60))
        #expect(ends.all == Array(repeating: true, count: 30))
        #expect(try await near.history(of: "nightly").map(\.outcome) == Array(repeating: .ended(code: 0), count: 10))
        #expect(clients.allSatisfy { $0.line.callCount(of: .forceRelease) == 0 })
    }

    @Test func `Recording the end of a hold gives up after 5 s if the lock of the history stays held`() async throws {
        let blocker = try await near.lock(all: ["nightly:dlock-history"]).acquire()
        let held = try await far.lock(all: ["nightly"]).acquire()
        let hasFailed = Latch<Bool>()
        Task { hasFailed.open(await HoldRecorder(held, of: far).end(.ended(code: 0)) != nil) }
        await scene.clock.advance(by: .seconds(5))
        #expect(hasFailed.current == true)
        try await end(releasing: held, blocker)
    }

    // MARK: Deadlines

    @Test func `A pool's wait ends in time if the store falls silent`() async throws {
        let held = try await pool(1, on: near).acquire(.none)
        let request = start { try await pool(1, on: far).acquire(far.waitLimit(timeout: .seconds(2))) }
        await scene.clock.advance(by: .seconds(1))
        try inject(.stalledRequest)
        let failure = await error(of: request, after: .milliseconds(2_250))
        #expect(failure?.description.hasSuffix("was too short for this connection") == true)
        try await end(releasing: held)
    }

    @Test func `A held pool times out in time, although its last reads are slow`() async throws {
        let held = try await pool(1, on: near).acquire(.none)
        let first = start { try await pool(2, on: near).acquire(count: 2, .unlimited) }
        await scene.clock.advance(by: .seconds(1))
        // The delay makes the waiter read the status before it learns that its ticket has timed out.
        try clients[1].line.keepInjecting(.delayedReply(Self.trip), into: [.acquire])
        let request = start { try await pool(1, on: far).acquire(far.waitLimit(timeout: .seconds(2))) }
        await scene.clock.advance(by: .milliseconds(1_999))
        try clients[1].line.keepInjecting(.delayedRequest(.seconds(1)), into: [.status])
        #expect(await error(of: request, after: .milliseconds(1_251))?.isConflict == true)
        await held.release()
        try await end(releasing: value(of: first, after: .seconds(5)))
    }

    @Test func `A held pool times out in time, although the clean-up is slow`() async throws {
        let held = try await pool(1, on: near).acquire(.none)
        try clients[1].line.keepInjecting(.stalledRequest, into: [.release])
        let request = start { try await pool(1, on: far).acquire(far.waitLimit(timeout: .seconds(2))) }
        let error = await error(of: request, after: .milliseconds(3_250))
        guard case .timedOut(_, _, let contention) = error else { throw try #require(error) }
        #expect(contention.holders.map(\.host) == ["web-1"])
        try await end(releasing: held)
    }

    @Test func `A free pool is not reported as held when its ticket gets no answer`() async throws {
        let timeout = LockError.timedOut(try LockName("gpu:pool"), after: .seconds(1), Contention())
        try clients[1].line.inject(.refusal(timeout), into: .acquire)
        let request = start { try await pool(1, on: far).acquire(far.waitLimit(timeout: .seconds(1))) }
        #expect(await error(of: request, after: .zero) == far.unansweredWait)
    }

    @Test func `A sequence's wait ends in time without its note`() async throws {
        let held = try await near.lock(all: ["nightly"]).acquire()
        try clients[1].line.keepInjecting(.stalledRequest, into: [.note])
        let group = try far.lock(all: ["nightly"])
        let request = start { try await group.acquire(sequence: 1, of: "nightly", timeout: .seconds(2)) }
        #expect(await error(of: request, after: .milliseconds(3_250))?.isConflict == true)
        try await end(releasing: held)
    }

    @Test func `A group's wait ends in time if its tries get no answer`() async throws {
        let held = try await near.lock(all: ["other"]).acquire()
        try clients[1].line.keepInjecting(.stalledRequest, into: [.acquire])
        let group = try far.lock(all: ["first", "second"])
        let request = start { try await group.acquire(timeout: .seconds(2)) }
        let failure = await error(of: request, after: .milliseconds(3_250))
        #expect(failure?.description.hasSuffix("was too short for this connection") == true)
        try await end(releasing: held)
    }
}
