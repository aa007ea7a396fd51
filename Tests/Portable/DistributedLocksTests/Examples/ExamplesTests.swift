import DistributedLocks
import DistributedLocksTesting
import Examples
import Foundation
import Synchronization
import Testing

/// The Swift files in `Examples`, each with several machines at once.
@Suite struct ExamplesTests {
    private let store = MemoryStore()
    private var machines: [LockService] { (0..<8).map { _ in LockService(store) } }

    @Test func `Of eight servers one migrates the database, and none goes on before that is done`() async throws {
        let migrations = Counter()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for locks in machines {
                group.addTask {
                    try await migrateOnce(locks) {
                        migrations.value > 0
                    } migrate: { _ in
                        await Task.yield()
                        migrations.add(1)
                    }
                    #expect(migrations.value == 1)
                }
            }
            try await group.waitForAll()
        }
    }

    @Test func `Of eight machines one sends the report`() async throws {
        let sent = Counter()
        try await withThrowingTaskGroup(of: String.self) { group in
            for locks in machines {
                group.addTask { try await sendNightlyReport(locks) { sent.add(1) } }
            }
            for try await line in group { #expect(line.contains("sent")) }
        }
        // At midnight, UTC, there is another one to send.
        #expect((1...2).contains(sent.value))
    }

    @Test func `A report that has failed is not called sent`() async throws {
        struct Failure: Error {}
        let noon = WallClock { UnixTime(microseconds: 43_200_000_000) }
        let (failed, sent) = (LockService(MemoryStore(wallClock: noon)), LockService(MemoryStore(wallClock: noon)))
        await #expect(throws: Failure.self) { try await sendNightlyReport(failed) { throw Failure() } }
        #expect(try await sendNightlyReport(failed) {}.hasPrefix("may not have been sent"))
        #expect(try await sendNightlyReport(sent) {} == "sent")
        #expect(try await sendNightlyReport(sent) {}.hasPrefix("sent already"))
    }

    @Test func `A worker refuses the orders of a former leader`() async throws {
        let (worker, orders) = (Worker(), AsyncStream.makeStream(of: Order.self))
        let schedulers = machines.prefix(2).enumerated().map { number, locks in
            Task {
                try await runScheduler(locks, address: "host\(number)") {
                    try await Task.sleep(for: .milliseconds(1))
                    return "work of \(number)"
                } send: {
                    orders.continuation.yield($0)
                }
            }
        }
        var first: Order?
        for await order in orders.stream {
            if let first, order.term > first.term {
                #expect(order.work != first.work)
                #expect(worker.accepts(order))
                #expect(!worker.accepts(first))
                break
            }
            #expect(worker.accepts(order))
            if first == nil {
                first = order
                schedulers[order.work == "work of 0" ? 0 : 1].cancel()
            }
        }
        for scheduler in schedulers {
            scheduler.cancel()
            _ = await scheduler.result
        }
    }

    @Test(.timeLimit(.minutes(10))) func `At most four requests run at a time`() async throws {
        let (running, most) = (Counter(), Counter())
        try await withThrowingTaskGroup(of: Void.self) { group in
            for locks in machines + machines {
                group.addTask {
                    try await askPartner(locks) {
                        most.raise(to: running.add(1))
                        repeat {
                            try await Task.sleep(for: .milliseconds(2))
                        } while most.value < 4
                        running.add(-1)
                    }
                }
            }
            try await group.waitForAll()
        }
        #expect(most.value == 4)
    }

    @Test(arguments: StoreConformance.checks)
    func `The smallest store conforms`(to check: ConformanceCheck) async throws {
        let store = SmallestStore()
        let outcome = try await check.run(on: StoreFixture { store })
        #if compiler(>=6.3)
            if case .skipped(let reason) = outcome { try Test.cancel("\(reason)") }
        #endif
    }
}

private final class Counter: Sendable {
    private let number = Mutex(0)

    var value: Int { number.withLock { $0 } }

    @discardableResult
    func add(_ change: Int) -> Int {
        number.withLock { number in
            number += change
            return number
        }
    }

    func raise(to least: Int) { number.withLock { $0 = max($0, least) } }
}
