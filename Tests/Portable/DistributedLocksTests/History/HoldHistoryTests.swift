import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// A lock's history keeps its last ten holds, which `record` writes into notes (small texts in the store). Each hold
/// must appear once, with its true outcome, and a failure to write must never fail the work.
///
/// The two clients share an in-memory store on a manual clock. A client's `line` is its connection, which takes
/// injected faults. `inject` takes one fault for each of the next calls; `nil` is none.
@Suite struct HoldHistoryTests {
    private struct JobError: Error {}

    private let scene = OnceScene()
    private let clients: [OnceScene.Client]

    init() { clients = scene.clients(2, sparesHistories: false) }

    private var locks: LockService { clients[0].service }

    private func history() async throws -> [HoldRecord] { try await clients[1].service.history(of: "nightly") }

    /// Starts a task that holds the lock for `seconds` and records that. Returns once the task holds or waits.
    private func work(_ seconds: Int, _ options: LockOptions = LockOptions()) async -> Task<Void, any Error> {
        let task = Task {
            try await locks.lock("nightly", options: options).withLock { lease in
                try await locks.record(lease) { try await scene.clock.sleep(for: .seconds(seconds)) }
            }
        }
        await scene.clock.advance(by: .zero)
        return task
    }

    /// The five holders run in turn. The first returns, the second exceeds `holdAtMost`, the third is released by
    /// force, the fourth is cancelled, and the fifth runs until its connection is cut.
    @Test func `A record has its wait, start, duration and outcome`() async throws {
        let tasks = await [work(3), work(60, LockOptions(holdAtMost: .seconds(4))), work(60), work(60), work(60)]
        await scene.clock.advance(by: .seconds(9))
        _ = try await locks.forceRelease("nightly")
        await scene.clock.advance(by: .seconds(1))
        tasks[3].cancel()
        await scene.clock.advance(by: .seconds(1))
        let records = try await history()
        #expect(records.map(\.outcome) == [.ended(code: 0), .heldTooLong, .lost, .ended(code: 1), .running])
        #expect(records.map(\.waited) == [0, 3, 7, 9, 10].map { Duration.seconds($0) })
        #expect(records.map { ($0.began.microseconds - OnceScene.start) / 1_000_000 } == [0, 3, 7, 9, 10])
        #expect(records.compactMap(\.duration) == [3, 4, 2, 1].map { Duration.seconds($0) })
        #expect(records.allSatisfy { $0.holder.host == "web-1" && $0.holder.user != nil })
        clients[0].line.cutOff()
        await scene.clock.advance(by: .seconds(40))
        #expect(try await history().last?.outcome == .interrupted)
    }

    @Test func `A history keeps the last ten records, also with long labels and lost replies`() async throws {
        let lock = try locks.lock("nightly", options: LockOptions(label: "a\tb\n" + String(repeating: "é", count: 500)))
        var tokens: [FencingToken] = []
        for round in 0..<25 {
            try clients[0].line.inject(
                round % 2 == 0 ? nil : .lostReply,
                round % 2 == 0 ? .lostReply : nil,
                into: .writeNote
            )
            tokens.append(try await lock.withLock { lease in try await locks.record(lease) { lease.fencingToken } })
            #expect(try await history().map(\.token) == tokens.suffix(10))
        }
        for record in try await history() {
            let label = try #require(record.holder.label)
            #expect(label.hasPrefix("a b éé") && label.hasSuffix("é…") && record.outcome == .ended(code: 0))
        }
    }

    @Test func `A pool has the records of all holders, and each resource its own`() async throws {
        let pool = try locks.pool("nightly", of: 0..<12)
        for _ in 0..<7 {
            Task {
                try await pool.withResources(count: 2) { got, leases in
                    try await locks.record(leases) { try await scene.clock.sleep(for: .seconds(5 + got[0])) }
                }
            }
        }
        await scene.clock.advance(by: .seconds(1))
        #expect(try await history().map(\.outcome) == Array(repeating: .running, count: 6))
        await scene.clock.advance(by: .seconds(20))
        #expect(try await history().map(\.outcome) == Array(repeating: .ended(code: 0), count: 7))
        #expect(try await history().last?.resource == "0,1")
        #expect(try await locks.history(of: "nightly", resource: "1").map(\.waited) == [.zero, .seconds(5)])
    }

    @Test(arguments: [Fault.stalledRequest, .lostRequest, .refusal(.denied(store: "s", reason: "r"))])
    func `A record that cannot be written fails no work, and its end is still recorded`(_ fault: Fault) async throws {
        try clients[0].line.keepInjecting(fault, into: [.writeNote])
        let tasks = await [work(1, LockOptions(holdAtMost: .seconds(4))), work(20)]
        await scene.clock.advance(by: .seconds(15))
        try await tasks[0].value
        clients[0].line.heal()
        await scene.clock.advance(by: .seconds(20))
        try await tasks[1].value
        #expect(try await history().map(\.duration) == [.seconds(20)])
    }

    @Test func `The stored format is read, and a newer one is left alone`() async throws {
        let note = try SideNote("history", of: LockName("nightly"), locks)
        let stored = Array("dlock-history 1\n0\na\tb\t7\t9\t1500\t250\t3\t42\t5\tweb\tci\t0,1\tjob".utf8)
        try await note.update { _ in stored + "\tfuture\ndamaged".utf8 }
        let records = try await history()
        #expect(records.map(\.holder.description) == ["web (user ci, pid 42, sequence 5, job)"])
        #expect(HistoryPage(records: records).bytes == stored)
        try await note.update { _ in Array("dlock-history 2".utf8) }
        await #expect(throws: JobError.self) {
            try await clients[0].lock.withLock { try await locks.record($0) { throw JobError() } }
        }
        await #expect(throws: LockError.self) { try await history() }
    }

    /// Readers that all record their work at the same time.
    private func readers(_ count: Int) throws -> [Task<FencingToken, any Error>] {
        let lock = try locks.readWriteLock("nightly")
        return (0..<count).map { _ in
            Task {
                try await lock.withReadLock { lease in
                    try await locks.record(lease) { try await scene.clock.sleep(for: .seconds(1)) }
                    return lease.fencingToken
                }
            }
        }
    }

    @Test func `Many holders share their writes, so a slow store delays none of them for long`() async throws {
        try clients[0].line.keepInjecting(.delayedReply(.milliseconds(100)), into: [.writeNote])
        let tasks = try readers(200)
        await scene.clock.advance(by: .seconds(4))
        #expect(try await locks.list().isEmpty)
        #expect(try await history().map(\.outcome) == Array(repeating: .ended(code: 0), count: 10))
        #expect(clients[0].line.callCount(of: .writeNote) < 40)
        for task in tasks { task.cancel() }
    }

    /// Concurrent holders of one client combine their records into shared writes. `write` picks the one that fails.
    @Test(arguments: 1..<9, [Fault.lostReply, .lostRequest])
    func `A shared write that is repeated records each holder once`(_ write: Int, _ fault: Fault) async throws {
        let faults = Array(repeating: Fault.delayedReply(.milliseconds(10)), count: write) + [fault]
        for fault in faults { try clients[0].line.inject(fault, into: .writeNote) }
        let tasks = try readers(8)
        await scene.clock.advance(by: .seconds(4))
        var tokens: [FencingToken] = []
        for task in tasks { tokens.append(try await task.value) }
        tokens.sort()
        for _ in 0..<2 { tokens.append(try await recordOne(on: locks)) }
        let records = try await history()
        #expect(records.map(\.token) == tokens)
        #expect(records.allSatisfy { $0.outcome == .ended(code: 0) })
    }

    @Test(arguments: 1..<8)
    func `A process that dies in a shared write hides no later record`(_ writes: Int) async throws {
        try clients[0].line.keepInjecting(.delayedReply(.milliseconds(100)), into: [.writeNote])
        let tasks = try readers(40)
        await scene.clock.advance(by: .milliseconds(100 * writes + 50))
        clients[0].line.cutOff()
        await scene.clock.advance(by: .seconds(60))
        for _ in 0..<4 {
            let token = try await recordOne(on: clients[1].service)
            #expect(try await history().last?.token == token)
        }
        for task in tasks { task.cancel() }
    }

    private func recordOne(on locks: LockService) async throws -> FencingToken {
        try await locks.lock("nightly").withLock { lease in try await locks.record(lease) { lease.fencingToken } }
    }

    @Test func `With a manual clock and the default configuration, a wait is measured on that clock`() async throws {
        let clock = ManualClock()
        let locks = LockService(MemoryStore(clock: clock.leaseClock))
        let lock = try locks.lock("a")
        let first = try await lock.acquire()
        let second = Task { try await lock.withLock { lease in try await locks.record(lease) {} } }
        await clock.advance(by: .seconds(40))
        await first.release()
        try await second.value
        #expect(try await locks.history(of: "a").map(\.waited) == [.seconds(40)])
    }
}
