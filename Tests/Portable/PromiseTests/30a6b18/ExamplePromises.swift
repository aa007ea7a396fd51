import DistributedLocks
import DistributedLocksTesting
import Logging
import Testing

/// Runs the programs of `ExamplePrograms.swift`.
@Suite struct ExamplePromises {
    private struct Table: Database {
        let changedRows: Int

        func execute(_ statement: String, _ values: [String]) -> Int { changedRows }
    }

    private let clock = ManualClock()
    private let locks: LockService
    private let tokens = Recorder<FencingToken>()

    init() { locks = LockService(MemoryStore(clock: clock.leaseClock)) }

    @Test func `The smallest store serves the migration and the guarded write`() async throws {
        let locks = LockService(SmallestStore())
        for _ in 0..<2 {
            try await migrateOnce(locks, isUpToDate: { !tokens.all.isEmpty }, migrate: { tokens.add($0) })
        }
        #expect(tokens.all == [FencingToken(rawValue: 1)])
        try await changeOrder("42", to: "paid", in: Table(changedRows: 1), locks)
        await #expect(throws: WriteRefused.self) {
            try await changeOrder("42", to: "paid", in: Table(changedRows: 0), locks)
        }
        #expect(try await locks.status(of: "orders/42").holders.isEmpty)
    }

    @Test func `The nightly report is sent once`() async throws {
        #expect(try await sendNightlyReport(locks) {} == "sent")
        #expect(try await sendNightlyReport(locks) {}.hasPrefix("sent already"))
    }

    @Test func `A request to the partner holds a permit`() async throws {
        let status = try await askPartner(locks) { try await locks.status(of: "partner-api") }
        #expect(status.holders.map(\.mode) == [.permit(of: 4)])
    }

    private struct Stop: Error { let order: Order }

    @Test func `A worker refuses the orders of a former leader`() async throws {
        func lead() async throws -> Order {
            try await #require(throws: Stop.self) {
                try await runScheduler(locks, address: "a", nextWork: { "work" }, send: { throw Stop(order: $0) })
            }.order
        }
        let (worker, first, second) = (Worker(), try await lead(), try await lead())
        #expect([first, second, first].map(worker.accepts) == [true, true, false])
    }

    @Test func `The scheduled job runs once in each period`() async throws {
        let job = ScheduledJob(name: "report", period: .seconds(60), locks: locks, logger: Logger(label: "job")) {
            tokens.add($0)
        }
        let running = Task { try await job.run() }
        await clock.advance(by: .seconds(121))
        running.cancel()
        try await running.value
        #expect(tokens.all.count == 3)
    }
}
