import DistributedLocks
import Testing

/// The Swift code of the articles of `DistributedLocks` as it was at 712338d. It stays as it is: programs were written after it.
@Suite struct ArticlePromises {
    private struct NoLease: Error {}

    private struct Client {
        func connect(to address: String?) {}
    }

    private struct Database: Sendable {
        func save(_ order: String, ifNewerThan token: FencingToken) async throws {}
    }

    private let db = Database()
    private let order = "an order"
    private let locks = LockService(MemoryStore())
    private let catalog = "a catalog"

    private func transfer(tokens: [FencingToken]) async throws {}
    private func printOrder() async throws -> String { "printed" }
    private func runScheduler(term: FencingToken) async throws {}
    private func runNightlyJob() async throws {}
    private func upload() async throws {}
    private func refresh(_ catalog: String, _ token: FencingToken) async throws {}
    private func publish(_ catalog: String) async throws {}
    private func isStale(_ catalog: String) async throws -> Bool { true }

    @Test func `The first page of the module works`() async throws {
        let locks = LockService(MemoryStore())

        try await locks.lock("orders/42").withLock { lease in
            try await db.save(order, ifNewerThan: lease.fencingToken)
        }
        do {
            try await locks.lock("nightly").withLock(timeout: .seconds(5)) { _ in try await runNightlyJob() }
        } catch LockError.timedOut(_, _, let contention) {
            print("still running: \(contention.holders)")
        }
        #expect(try await locks.list().isEmpty)
    }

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
        let result = try await locks.lock("nightly").once(per: .seconds(86_400)) { _ in try await runNightlyJob() }
        switch result {
        case .ran: print("done")
        case .alreadyDone(let run): print("done by \(run)")
        case .busy(let contention): print("still running: \(contention.holders)")
        }
        guard case .ran = result else {
            Issue.record("\(result)")
            return
        }
    }

    @Test func `A lock is held without a process`() async throws {
        let locks = LockService(MemoryStore(lifetime: .expiring(.milliseconds(1)...(.seconds(3_600)))))
        let options = LockOptions(ttl: .seconds(600))
        let text: String
        do {
            let lease = try await locks.lock("deploy", options: options).acquire().detach()
            print(lease)
            text = lease.description
        }
        guard let lease = DetachedLease(text) else { throw NoLease() }
        try await locks.renew(lease)  // ten minutes from now; throws LockError.lost if they have passed already
        try await upload()
        try await locks.release(lease)
        #expect(try await locks.status(of: "deploy").isIdle)
    }

    @Test func `A writer goes on as a reader, and a reader as the writer`() async throws {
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

    @Test func `Tokens go on above those of another store`() async throws {
        let (store, highestFence) = (MemoryStore(), UInt64(1_790_000_000_000_000))
        var configuration = LockConfiguration()
        configuration.tokenOffset = highestFence
        let locks = LockService(store, configuration: configuration)
        let token = try await locks.lock("orders/42").withLock { $0.fencingToken }
        #expect(token > FencingToken(rawValue: highestFence))
    }
}
