import DistributedLocks
import DistributedLocksTesting
import PostgresLocks
import ServiceLifecycle
import Testing

/// The Swift code of the manual and the examples at 4e0df35 (0.2.0), where it uses more than that of 30a6b18. Do not
/// change it.
@Suite struct Manual020Promises {
    private struct NoLease: Error {}

    private let db = ReadmePromises.Database()
    private let order = "an order"
    private let locks = LockService(MemoryStore(clock: ManualClock().leaseClock))
    private let calls = Recorder<String>()

    private func report() async throws -> String {
        calls.add("report")
        return "written"
    }

    private func sendReport() async throws { calls.add("report") }

    private func upload() async throws { calls.add("upload") }

    private func train(on gpu: Int, token: FencingToken) async throws { calls.add("train") }

    private func runScheduler(term: FencingToken) async throws {
        calls.add("schedule")
        throw CancellationError()
    }

    func sendNightlyReport(
        _ locks: LockService,
        send: @escaping @Sendable () async throws -> Void
    ) async throws -> String {
        // A report that is sent twice would annoy its readers. Work that must not be left out says `guarantee: .atLeastOnce`.
        let result = try await locks.lock("report/nightly").once(each: .day) { _ in try await send() }
        return switch result {
        case .ran: "sent"
        case .alreadyDone(let run): run.isUnderWay ? "being sent, by \(run)" : "sent already, by \(run)"
        case .busy(let contention): "being sent, by \(contention.holders)"
        }
    }

    @Test func `Each way to acquire a lock runs its body`() async throws {
        try await locks.lock("orders/42").withLock { lease in  // waits its turn
            try await db.save(order, ifNewerThan: lease.fencingToken)
        }  // released: on return, on throw, on cancellation

        // the short form; the body may also take the lease
        try await locks.withLock("orders/42") { _ = try await report() }

        // nil: another client holds the lock, or waits for it
        let done = try await locks.lock("nightly").withLockIfAvailable { _ in try await report() }

        // at most five seconds of waiting
        let text = try await locks.lock("orders/42").withLock(timeout: .seconds(5)) { _ in
            try await report()
        }
        #expect(done == "written" && text == "written" && calls.all.count == 3)
    }

    @Test func `A semaphore and a pool run their bodies`() async throws {
        let uploads = try locks.semaphore("uploads", permits: 4)
        try await uploads.withPermit { _ in try await upload() }

        let gpus = try locks.pool("gpu", of: [0, 1, 2, 3])
        try await gpus.withResource { gpu, lease in
            try await train(on: gpu, token: lease.fencingToken)
        }
        #expect(calls.all == ["upload", "train"])
        #expect(try await locks.list().isEmpty)
    }

    @Test func `A job runs once in a calendar period`() async throws {
        for _ in 0..<2 {
            try await locks.lock("report").once(each: .month, zone: "Europe/Berlin") { _ in try await sendReport() }
            _ = try await sendNightlyReport(locks) { calls.add("nightly") }
        }
        #expect(calls.all == ["report", "nightly"])
    }

    @Test func `A manual clock moves the calendar`() async throws {
        let clock = ManualClock()
        let lock = try LockService(MemoryStore(clock: clock.leaseClock)).lock("report")
        #expect(try await lock.once(each: .day) { _ in "today" } == .ran("today"))
        await clock.advance(by: .seconds(86_400))
        #expect(try await lock.once(each: .day) { _ in "tomorrow" } == .ran("tomorrow"))
    }

    @Test func `A step continues under a detached lease`() async throws {
        let locks = LockService(MemoryStore(lifetime: .expiring(.seconds(1)...(.seconds(3_600)))))
        let text = try await locks.lock("deploy", options: LockOptions(ttl: .seconds(600))).acquire().detach()
            .description

        guard let lease = DetachedLease(text) else { throw NoLease() }
        try await locks.withLease(lease) { _ in try await upload() }
        try await locks.renew(lease)  // ten minutes from now; throws LockError.lost if they have passed already
        try await locks.release(lease)
        #expect(calls.all == ["upload"])
        #expect(try await locks.list().isEmpty)
    }

    @Test func `A leader in a service ends without an error`() async throws {
        let scheduler = try locks.election("scheduler", value: "10.0.0.3:8080")
        do {
            try await scheduler.lead { leadership in
                while !Task.isShuttingDownGracefully { try await runScheduler(term: leadership.term) }
            }
        } catch is CancellationError {
            // A service that throws would cancel the rest of its group.
        }
        #expect(calls.all == ["schedule"])
    }

    @Test func `A failed run is shrunk`() {
        let failed = MySimulation(SimulatedRun(seed: 17, processes: 3, requests: 5))
        failed.run()
        let shrunk = RunShrinker().shrink(failed.executedRun) { run in
            let simulation = MySimulation(run)
            simulation.run()
            return simulation.violation.map { RunFailure(simulation.executedRun, $0) }
        }
        #expect(shrunk?.failure.run.processes == 2)
    }

    /// Only compiled, since the server does not exist.
    func postgres() async throws {
        let locks = LockService(try PostgresStore("postgres://app@db1/shop"))
        try await locks.lock("orders/42").withLock { lease in
            let arguments = lease.postgresGuard
            // First statement of your transaction, on any driver: SELECT dlock.guard($1, $2)
            _ = (arguments.name, arguments.token)
        }
    }
}
