import DistributedLocksTesting
import Testing

@testable import DistributedLocks

// How a pool (a set of named resources) appears in a status, and how it handles forced releases and deadlocks. A pool
// is built from plain locks: `gpu:pool:0` is resource 0, `gpu:pool` is the queue, and an exclusive lock on `gpu` is a
// drain, which takes the whole pool. Users must see all that as one name, with their own labels.
//
// `request(list)` starts a task that takes resources from the pool `gpu`, and holds them until `end`. `grants` lists
// the resources granted so far. `client()` makes another client, whose connection `line` takes injected faults.
extension PoolTests {
    @Test(arguments: ["gpu", "gpu:pool:0"])
    func `A drained or stuck pool shows all waiters with their own labels`(_ locked: String) async throws {
        let lease = try await locks.lock(locked).acquire()
        var waiters: [Task<Void, any Error>] = []
        for label in ["a", ",b,,", "c"] { waiters.append(try await request([0], options: LockOptions(label: label))) }
        let (status, list) = (try await locks.status(of: "gpu"), try await locks.list())
        #expect(status.waiters.map(\.holder.label) == ["a", ",b,,", "c"])
        #expect(status.waiters.allSatisfy { $0.wantedCount == 1 && $0.wantedResources == ["0"] })
        #expect(
            list.first == status && Set(list.map(\.name.text)) == ["gpu", locked] && list.flatMap(\.waiters).count == 3
        )
        #expect(
            try await locks.prometheusText(of: ["gpu"]).split(separator: "\n").contains(#"dlock_waiters{name="gpu"} 3"#)
        )
        await end(waiters)
        await lease.release()
    }

    @Test func `A lock whose name ends like a queue is no pool`() async throws {
        let lease = try await locks.lock("db:pool").acquire()
        #expect(try await locks.status(of: "db").isIdle)
        #expect(try await locks.forceRelease("db").isEmpty)
        #expect(try await locks.list().map(\.name.text) == ["db:pool"])
        await lease.release()
    }

    @Test func `A drain sees the holders' own labels`() async throws {
        let holder = try await request([0], options: LockOptions(label: "train"))
        let error = await #expect(throws: LockError.self) { try await locks.lock("gpu").acquire(timeout: .zero) }
        guard case .busy(_, let contention) = error else { throw try #require(error) }
        #expect(contention.holders.map(\.label) == ["train"])
        await end(holder)
    }

    @Test func `A forced release of a resource's own lock ends its reservation`() async throws {
        _ = try await locks.pool("gpu", of: [0]).reserve(ttl: .seconds(100))
        #expect(try await locks.forceRelease("gpu:pool:0").count == 1)
        #expect(try await store.list().isEmpty)
    }

    @Test(arguments: 0..<2) func `A removed waiter that still runs queues again`(_ place: Int) async throws {
        var tasks = [try await request([0])]
        for label in ["a", "b", "c"] { tasks.append(try await request([0], options: LockOptions(label: label))) }
        let waiter = try await locks.status(of: "gpu").waiters[place]
        #expect(try await locks.forceRelease(LockName("gpu"), from: .owner(#require(waiter.owner))) == [waiter.holder])
        await clock.advance(by: .zero)
        #expect(try await locks.status(of: "gpu").waiters.compactMap(\.holder.label).joined() == ["bca", "acb"][place])
        await end(tasks)
    }

    @Test func `A forced release removes a waiter that has hung since a drain`() async throws {
        let (line, other) = client()
        let drain = try await locks.lock("gpu").acquire()
        let (hung, next) = (try await request([0], on: other), try await request([0]))
        try line.keepInjecting(.stalledRequest, into: [.release])
        await drain.release()
        await clock.advance(by: .zero)
        #expect(try await locks.remove(.any, from: LockName("gpu")).isWaiter)
        await clock.advance(by: .zero)
        #expect(grants.all == [0])
        line.heal()
        line.resume()
        await end(hung, next)
    }

    /// A list of 399 resources is too long to publish in the queue, so others cannot tell what its waiter wants.
    @Test func `A waiter with an unknown list is not taken for a deadlock`() async throws {
        let other = try await request(Array(1..<400), count: 399)
        let large = try await request(Array(1..<400), count: 2)
        let nested = Task {
            try await locks.readWriteLock("gpu").read.withLock { _ in
                try await locks.pool("gpu", of: [1]).withResource { _, _ in try await Latch<Void>().value() }
            }
        }
        await clock.advance(by: .seconds(2))
        #expect(try await locks.status(of: "gpu").waiters.count == 2)
        nested.cancel()
        await #expect(throws: CancellationError.self) { try await nested.value }
        await end(large, other)
    }

    /// Requests one name inside the other. `lock` is a plain lock; all other names are pools.
    private func nest(_ names: [String], size: Int) async throws {
        guard let name = names.first else { return }
        let body: @Sendable () async throws -> Void = {
            try await clock.sleep(for: .seconds(3))
            try await nest(Array(names.dropFirst()), size: size)
        }
        guard name != "lock" else {
            return try await locks.lock(name).withLock { _ in try await body() }
        }
        try await locks.pool(name, of: 0..<size).withResource { _, _ in try await body() }
    }

    /// Each row is the names that each job nests, the size of each pool, and how many jobs must give up. Here `grants`
    /// gets 0 for a job that succeeds, and 1 for a job that gives up.
    @Test(arguments: [
        ([["a", "a"]], 1, 1), ([["a", "a"], ["a", "a"]], 2, 1), ([["a", "a"], ["a", "a"]], 3, 0),
        ([["a", "b"], ["b", "a"]], 1, 1), ([["a", "lock"], ["lock", "a"]], 1, 1),
        ([["a", "lock"], ["lock", "a"], ["a", "b"]], 2, 0),
    ])
    func `One of the nested requests in a deadlock gives up, and none does without a deadlock`(
        _ jobs: [[String]],
        _ size: Int,
        _ failures: Int
    ) async {
        let tasks = jobs.map { names in
            Task {
                do {
                    try await nest(names, size: size)
                    grants.add(0)
                } catch LockError.busy(_, let contention) where contention.deadlock != nil {
                    grants.add(1)
                }
            }
        }
        await clock.advance(by: .seconds(20))
        #expect(grants.count == jobs.count && grants.all.reduce(0, +) == failures)
        await end(tasks)
    }
}
