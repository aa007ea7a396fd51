import DistributedLocks
import Logging
import ServiceLifecycle
import ServiceLifecycleTestKit
import Testing

/// Compiles and runs the Swift examples of docs/guides. The last test checks that each line of an example is in this
/// file, in the same order, so a guide and its test have to change together. The private declarations are stubs for the
/// application code that the examples call.
@Suite struct GuideTests {
    private struct NoLease: Error {}

    private struct Client {
        func connect(to address: String?) {}
    }

    private struct QueueConsumer: Service {
        func run() async throws { try await gracefulShutdown() }
    }

    private let locks = LockService(MemoryStore())
    private let catalog = "a catalog"

    private func transfer(tokens: [FencingToken]) async throws {}
    private func printOrder() async throws -> String { "printed" }
    private func runScheduler(term: FencingToken) async throws {}
    private func runNightlyJob() async throws {}
    private func sendReport() async throws {}
    private func sendInvoices(until end: UnixTime) async throws {}
    private func train(on gpu: Int, token: FencingToken) async throws { #expect(gpu == 0) }
    private func train(on gpus: [Int], tokens: [FencingToken]) async throws {
        #expect(Set(gpus).count == 2 && tokens.count == 2)
    }
    private func ship(_ order: Int, _ token: FencingToken) async throws { #expect(order == 42) }
    private func repair(_ gpu: Int) async throws { #expect(gpu == 2) }
    /// Starts the next run, and serves until it is cancelled.
    private func servePreview() async throws {
        Task { try await locks.lock("preview").withLock { _ in } }
        try await Task.sleep(for: .seconds(600))
        Issue.record("the preview was not replaced")
    }
    private func upload() async throws {}
    private func refresh(_ catalog: String, _ token: FencingToken) async throws {}
    private func publish(_ catalog: String) async throws {}
    private func isStale(_ catalog: String) async throws -> Bool { true }

    @Test func `Several locks are held together`() async throws {
        let machine = LockService(MemoryStore())
        try await locks.lock(all: ["accounts/7", "accounts/9"]).withLock { leases in
            try await transfer(tokens: leases.leases.map(\.fencingToken))
        }
        let group = try LockGroup([
            locks.lock("orders/42"),
            locks.readWriteLock("catalog").read,
            machine.lock("printer"),
        ])
        let receipt = try await group.withLockIfAvailable { _ in try await printOrder() }
        #expect(receipt == "printed")
    }

    @Test func `A holder gets a permit, or a resource`() async throws {
        let uploads = try locks.semaphore("uploads", permits: 4)
        try await uploads.withPermit { _ in try await upload() }
        let gpus = try locks.pool("gpu", of: [0, 1, 2, 3])
        try await gpus.withResource { gpu, lease in
            try await train(on: gpu, token: lease.fencingToken)
        }
        try await gpus.picking(.random).withResources(count: 2) { pair, held in
            try await train(on: pair, tokens: held.leases.map(\.fencingToken))
        }
    }

    @Test func `A leader is elected, and others see it`() async throws {
        let client = Client()
        let scheduler = try locks.election("scheduler", value: "10.0.0.3:8080")
        try await scheduler.lead { leadership in
            try await runScheduler(term: leadership.term)
        }
        for await leader in scheduler.leaders {
            client.connect(to: leader?.value)
            #expect(leader == nil)
            break
        }
    }

    @Test func `Work runs once in its period`() async throws {
        try await locks.lock("report").once(each: .day) { _ in try await sendReport() }
        try await locks.lock("invoices").once(each: .month, zone: "Europe/Berlin") { _, period in
            print("billing up to \(period.day).\(period.month).\(period.year)")
        }
        let result = try await locks.lock("nightly").once(per: .seconds(86_400)) { _ in try await runNightlyJob() }
        switch result {
        case .ran: print("done")
        case .alreadyDone(let run) where run.hasFailed: print("failed: \(run)")
        case .alreadyDone(let run): print(run.isUnderWay ? "still running: \(run)" : "done by \(run)")
        case .busy(let contention): print("still running: \(contention.holders)")
        }
        try await locks.lock("monthly").once(each: .month, zone: "Europe/Berlin") { _ in try await sendReport() }
        guard case .ran = result else {
            Issue.record("\(result)")
            return
        }
    }

    @Test func `A past period is repeated`() async throws {
        let january15 = WallClock { UnixTime(microseconds: 1_800_000_000_000_000) }
        let locks = LockService(MemoryStore(wallClock: january15))
        let job = try locks.lock("invoices")
        for attempt in try await locks.history(of: "invoices") { print(attempt.slot ?? "", attempt.outcome) }
        try await job.rerun(each: .day, zone: "Europe/Berlin", period: "2027-01-07") { _, period in
            try await sendInvoices(until: period.end)
        }
        #expect(try await job.once(each: .day, zone: "Europe/Berlin") { _ in "today" } == .ran("today"))
    }

    @Test func `A lock is held without a process`() async throws {
        let locks = LockService(MemoryStore(lifetime: .expiring(.milliseconds(1)...(.seconds(3_600)))))
        let text: String
        do {
            let lease = try await locks.lock("deploy").acquire().detach(ttl: .seconds(600))
            print(lease)
            text = lease.description
        }
        guard let lease = DetachedLease(text) else { throw NoLease() }
        try await locks.withLease(lease) { _ in try await upload() }
        try await locks.renew(lease)  // ten minutes from now; throws LockError.lost if they have passed already
        try await locks.release(lease)
        #expect(try await locks.status(of: "deploy").isIdle)
    }

    @Test func `A writer goes on as a reader, and a reader as the writer`() async throws {
        let lock = try locks.readWriteLock("catalog")
        try await lock.withReadLock { _ in try await publish(catalog) }
        try await lock.withWriteLock { lease in try await refresh(catalog, lease.fencingToken) }
        try await locks.readWriteLock("catalog").withWriteLock { lease in
            try await refresh(catalog, lease.fencingToken)
            try await lease.downgrade()
            try await publish(catalog)  // no other client has written since
        }
        try await locks.readWriteLock("catalog").withReadLock { lease in
            guard try await isStale(catalog) else { return }
            if try await lease.tryUpgrade() { try await refresh(catalog, lease.fencingToken) }
            #expect(lease.mode == .exclusive)
        }
    }

    @Test func `A deployment is recorded`() async throws {
        do {
            try await locks.lock("deploy").withLock(sequence: 412) { _ in try await upload() }
        } catch let skipped as SupersededError {
            print("pipeline \(skipped.supersededBy) deploys instead")
        }
        try await locks.lock("deploy").withLock { lease in
            try await locks.record(lease) { try await upload() }
        }
        let outcomes = try await locks.history(of: "deploy").map(\.outcome)
        #expect(outcomes == [.ended(code: 0)])
    }

    @Test func `A write gets the fencing token`() async throws {
        try await locks.lock("orders/42").withLock { lease in
            try await ship(42, lease.fencingToken)
        }
        let order = 42
        try await locks.lock("orders/\(order)").withLock(timeout: .seconds(2)) { lease in
            try await ship(order, lease.fencingToken)
        }
    }

    @Test func `A job and a leader are services`() async throws {
        let report = try PeriodicJobService(locks.lock("report"), each: .day) { _ in try await sendReport() }
        let scheduler = try LeaderService(locks.election("scheduler")) { try await runScheduler(term: $0.term) }
        let services: [any Service] = [locks, report, scheduler]
        let lock = try locks.lock("invoices")
        let time = TimeOfDay(hour: 3)
        let invoices = try PeriodicJobService(lock, each: .month, at: time, zone: "Europe/Berlin") { _, period in
            try await sendInvoices(until: period.start)
        }
        .starting(within: .seconds(12 * 3_600))
        let logger = Logger(label: "server")
        let consumer = try LeaderService(eachTermOf: locks.election("consumer")) { _ in
            ServiceGroup(services: [QueueConsumer()], logger: logger)
        }
        try await testGracefulShutdown { trigger in
            trigger.triggerGracefulShutdown()
            for service in (services + [invoices, consumer]).reversed() { try await service.run() }
        }
    }

    @Test func `A repair goes next, and a preview is replaced`() async throws {
        let urgent = LockOptions(goesNext: true)
        try await locks.pool("gpu", of: [2], options: urgent).withResource { gpu, _ in try await repair(gpu) }
        try await locks.lock("preview").withLock { lease in
            try await withThrowingTaskGroup { group in
                let (waiters, report) = AsyncStream<Void>.makeStream()
                lease.onContention { report.finish() }
                group.addTask { try await servePreview() }
                group.addTask { for await _ in waiters {} }
                try await group.next()
                group.cancelAll()
            }
        }
    }

    @Test func `Tokens go on above those of another store`() async throws {
        let (store, highestFence) = (MemoryStore(), UInt64(1_790_000_000_000_000))
        var configuration = LockConfiguration()
        configuration.tokenOffset = highestFence
        let locks = LockService(store, configuration: configuration)
        let token = try await locks.lock("orders/42").withLock { $0.fencingToken }
        #expect(token > FencingToken(rawValue: highestFence))
    }

    @Test(arguments: [
        "elections", "fencing", "jobs", "pipelines", "pools", "sequences", "servers", "several-locks", "urgent-work",
    ])
    func `The code of each guide matches these tests`(_ name: String) throws {
        #expect(try DocumentedCode.compare("docs/guides/\(name).md", with: #filePath) > 2)
    }
}
