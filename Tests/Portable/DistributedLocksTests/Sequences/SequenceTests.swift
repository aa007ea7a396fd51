import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// Runs under a lock can carry a sequence number, such as that of a deployment. A run is superseded, and must not
/// start, once a higher number has started. The highest number is kept in a note: a small text in the store. With
/// `.newestOnly` a run also steps aside (queues again) for a higher number that only waits. `.rerun` allows a lower
/// number and keeps the stored one; `.reset` overwrites it.
///
/// The two clients share an in-memory store on a manual clock. A client's `line` is its connection, which takes
/// injected faults.
@Suite struct SequenceTests {
    private let scene = OnceScene()
    private let clients: [OnceScene.Client]
    private let started = Recorder<UInt64>()

    init() { clients = scene.clients(2) }

    /// Starts a deployment that takes 100 s. Its result is the number that has superseded it, or `nil` if it ran.
    private func deploy(
        _ number: UInt64,
        _ policy: SequencePolicy = .inOrder,
        names: [String] = ["nightly"],
        client: Int = 0,
        timeout: Duration? = nil
    ) async throws -> Task<UInt64?, any Error> {
        let group = try clients[client].service.lock(all: names)
        let task = Task<UInt64?, any Error> {
            do {
                return try await group.withLock(sequence: number, of: names[0], policy: policy, timeout: timeout) { _ in
                    started.add(number)
                    try await scene.clock.sleep(for: .seconds(100))
                    return nil
                }
            } catch let error as SupersededError {
                return error.supersededBy
            }
        }
        await scene.clock.advance(by: .zero)
        return task
    }

    private func pass(_ seconds: Int) async { await scene.clock.advance(by: .seconds(seconds)) }

    /// Each row is a policy, the numbers in the order of their arrival, and the numbers that run.
    private static let orders: [(SequencePolicy, [UInt64], [UInt64])] = [
        (.inOrder, [1, 5, 3, 4, 2], [1, 5]), (.inOrder, [1, 2, 2, 5], [1, 2, 2, 5]),
        (.newestOnly, [1, 2, 3, 4, 5], [1, 5]), (.newestOnly, [0, 5, 2, 5], [0, 5, 5]), (.rerun, [5, 3], [5, 3]),
    ]

    @Test(arguments: orders, [["nightly"], ["nightly", "database"]])
    func `The policy decides which numbers run`(_ row: (SequencePolicy, [UInt64], [UInt64]), names: [String])
        async throws
    {
        var tasks: [Task<UInt64?, any Error>] = []
        for number in row.1 { tasks.append(try await deploy(number, row.0, names: names)) }
        await pass(100 * row.2.count)
        try #require(started.all == row.2)
        for (number, task) in zip(row.1, tasks) { #expect(try await task.value == (row.2.contains(number) ? nil : 5)) }
        #expect(try await clients[1].lock.highestSequence() == 5)
        #expect(try await clients[1].line.list().isEmpty)
    }

    @Test func `In a long queue only the first and the highest number read the queue`() async throws {
        var tasks: [Task<UInt64?, any Error>] = []
        for number in 1...12 as ClosedRange<UInt64> { tasks.append(try await deploy(number, .newestOnly)) }
        let reads = clients[0].line.callCount(of: .status)
        await pass(200)
        try #require(started.all == [1, 12])
        #expect(clients[0].line.callCount(of: .status) - reads == 2)
        for task in tasks { _ = try await task.value }
    }

    /// The hint is a note that names the highest waiting number, so that not every waiter has to read a long queue.
    @Test(arguments: [nil, .zero] as [Duration?])
    func `A hint about a waiter that has gone stops no request`(timeout: Duration?) async throws {
        // A hint counts only while the stored number equals its `started`.
        let hint = WaiterHint(started: 0, number: 9, owner: OwnerID(high: 1, low: 2))
        try await SideNote("newest", of: LockName("nightly"), clients[1].service).update { _ in hint.bytes }
        let task = try await deploy(3, .newestOnly, timeout: timeout)
        await pass(100)
        try #require(started.all == [3])
        #expect(try await task.value == nil)
    }

    @Test func `A lower number does not wait for the end of a higher one`() async throws {
        let (five, three) = (try await deploy(5), try await deploy(3))
        let status = try await clients[1].service.status(of: "nightly")
        #expect(status.participants.map(\.holder.description) == [5, 3].map { "web-1 (pid 1, sequence \($0))" })
        #expect(try await deploy(4, timeout: .zero).value == 5)
        await pass(1)
        try #require(try await clients[1].service.status(of: "nightly").waiters.isEmpty)
        #expect(try await three.value == 5)
        five.cancel()
    }

    @Test func `A higher waiter that never starts replaces no run`() async throws {
        let tasks = [try await deploy(1), try await deploy(2, .newestOnly), try await deploy(3, client: 1)]
        try clients[1].line.keepInjecting(.refusal(.denied(store: "s", reason: "r")), into: [.writeNote])
        await pass(200)
        #expect(started.all == [1, 2])
        await #expect(throws: LockError.denied(store: "s", reason: "r")) { try await tasks[2].value }
    }

    /// At 100 s, run 2 steps aside for 3, and the second run 1 takes the lock until 200 s. Run 3 times out at 120 s,
    /// and run 2 at 150 s.
    @Test func `A run that steps aside for a higher sequence that never starts times out, and is not superseded`()
        async throws
    {
        let tasks = [try await deploy(1), try await deploy(2, .newestOnly, timeout: .seconds(150))]
        _ = [try await deploy(1), try await deploy(3, timeout: .seconds(120))]
        await pass(200)
        let error = await #expect(throws: LockError.self) { try await tasks[1].value }
        #expect(error?.isConflict == true && started.all == [1, 1])
    }

    @Test func `The sequence number of another name supersedes no run`() async throws {
        _ = [try await deploy(1), try await deploy(2, .newestOnly), try await deploy(9, names: ["web", "nightly"])]
        await pass(300)
        #expect(started.all == [1, 2, 9])
        #expect(try await clients[0].lock.highestSequence() == 2)
    }

    @Test(arguments: [FaultyStore.Operation.acquire, .note, .writeNote], [Fault.lostRequest, .lostReply])
    func `The sequence number is stored despite a lost request or reply`(
        _ operation: FaultyStore.Operation,
        _ fault: Fault
    ) async throws {
        // Each argument is the fault of one call, in order; `nil` lets a call through.
        try clients[0].line.inject(operation == .acquire ? nil : fault, fault, into: operation)
        let five = try await deploy(5)
        await pass(110)
        #expect(try await five.value == nil)
        #expect(try await deploy(4, client: 1).value == 5)
    }

    @Test func `A paused writer neither blocks nor lowers the number`() async throws {
        try clients[0].line.inject(.stalledRequest, into: .writeNote)
        let three = try await deploy(3)
        #expect(try await clients[1].service.list().map(\.name.text) == ["nightly"])
        let note = try clients[1].lock.sequenceNote
        let update = Task { try await note.update { _ in SequenceNote.bytes(of: 5) } }
        await pass(2)
        try #require(try await clients[1].lock.highestSequence() == 5)
        try await update.value
        clients[0].line.resume()
        await pass(100)
        #expect(try await three.value == 5 && started.all == [])
    }

    @Test(arguments: [("dlock-sequence 1\n9\n", "by 9"), ("x", "is damaged"), ("dlock-sequence 2\n1", "upgrade")])
    func `Only a reset gets past a higher or unreadable number`(_ text: String, _ message: String) async throws {
        let lock = try clients[0].lock
        try await lock.sequenceNote.update { _ in Array(text.utf8) }
        let error = await #expect(throws: (any Error).self) { try await lock.acquire(sequence: 1) }
        #expect(error.map { "\($0)".contains(message) } == true)
        try await lock.acquire(sequence: 1, policy: .reset).release()
        #expect(try await lock.sequenceNote.read() == Array("dlock-sequence 1\n1\n".utf8))
    }

    @Test func `A job and a sequence share a name, and a superseded run keeps no lock`() async throws {
        let (lock, service) = (try clients[0].lock, clients[0].service)
        #expect(try await lock.once(in: "a") { _ in 1 } == .ran(1))
        try await lock.withLock(sequence: .max) { #expect($0.holder.sequence == .max) }
        #expect(try await lock.once(in: "a") { _ in 1 }.earlierRun != nil)
        await #expect(throws: SupersededError.self) {
            try await service.lock("nightly", options: LockOptions(holdAtLeast: .seconds(9))).acquire(sequence: 1)
        }
        #expect(try await service.list().isEmpty)
        await #expect(throws: LockError.self) { try await service.readWriteLock("a").read.acquire(sequence: 1) }
    }
}
