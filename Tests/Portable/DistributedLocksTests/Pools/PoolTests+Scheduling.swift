import COneThread
import DistributedLocksTesting
import Testing

@testable import DistributedLocks

// Which request of a pool (a set of named resources) gets which resource and when, and what that costs. A request takes
// only resources that no holder has and no earlier waiter can use, and it takes all that it needs or none.
//
// `gpu:pool:0` is the lock of resource 0. A holder also has an entry, a shared lock on `gpu`, for each resource. So an
// exclusive lock on `gpu`, a drain, takes the whole pool. A lane is the queue of the waiters with the same list and
// count. A holder yields if it ends its work when `onContention` reports a waiter.
//
// `request(list)` starts a task that takes resources from the pool `gpu`, and holds them until `end`. `grants` lists
// the resources granted so far. `client()` makes another client, whose connection `line` takes injected faults.
extension PoolTests {
    private struct Job {
        let label: String
        let list: [Int]
        let count: Int
        let task: Task<Void, any Error>
        var got: [Int] = []
    }

    @Test(arguments: 0..<12 as Range<UInt64>, [false, true])
    func `After each arrival and departure, a request has what holders and earlier waiters leave over`(
        seed: UInt64,
        isLarge: Bool
    ) async throws {
        // Beside many other entries, waiters follow the locks of their resources.
        let others =
            isLarge ? [try await request(Array(10..<22), count: 12, options: LockOptions(ttl: .seconds(3_600)))] : []
        var (random, jobs) = (SeededGenerator(seed: seed), [Job]())
        let lists = (0..<4).map { _ in
            Array([0, 1, 2, 3].shuffled(using: &random).prefix(.random(in: 1...3, using: &random)))
        }
        for step in 0..<30 {
            if Int.random(in: 0..<10, using: &random) < jobs.count {
                await end(jobs.remove(at: .random(in: jobs.indices, using: &random)).task)
            } else {
                let list = lists[.random(in: lists.indices, using: &random)]
                let count = Int.random(in: 1...list.count, using: &random)
                let task = try await request(list, count: count, options: LockOptions(label: "\(step)"))
                jobs.append(Job(label: "\(step)", list: list, count: count, task: task))
            }
            await clock.advance(by: .seconds(2))
            let status = try await locks.status(of: "gpu")
            // The model: `closed` has the resources that are held, or that an earlier waiter can use.
            var closed = Set(jobs.flatMap(\.got))
            for index in jobs.indices where jobs[index].got.isEmpty {
                let job = jobs[index]
                let open = job.list.filter { !closed.contains($0) }
                let got = status.holders.filter { $0.holder.label == job.label }.compactMap { Int($0.resource ?? "") }
                #expect(
                    got.count == (open.count < job.count ? 0 : job.count) && got.allSatisfy(open.contains),
                    "\(step)"
                )
                jobs[index].got = got
                closed.formUnion(got.isEmpty ? job.list : got)
            }
            #expect(status.waiters.map(\.holder.label) == jobs.filter(\.got.isEmpty).map(\.label))
            #expect(try await locks.list() == (jobs.isEmpty && !isLarge ? [] : [status]))
        }
        await end(jobs.map(\.task) + others)
        #expect(try await store.list().isEmpty)
    }

    @Test func `A list that is too long to publish counts as every resource`() async throws {
        let holder = try await request([0])
        let (large, small) = (try await request(Array(0..<400), count: 400), try await request([400]))
        #expect(grants.all == [0])
        #expect(try await locks.pool("gpu", of: 1..<900).withResourceIfAvailable { gpu, _ in gpu } == nil)
        await end(large)
        #expect(grants.all == [0, 400])
        await end(holder, small)
    }

    @Test(arguments: [1, 2]) func `Waiters that reach their lane in the wrong order are served in the right one`(
        count: Int
    ) async throws {
        let (line, slow) = client()
        let (holders, picky) = ([try await request([0]), try await request([1])], try await request([0]))
        // `first` joins the pool's queue, but its next acquire, that of the lane, stalls.
        try line.inject(nil, .stalledRequest, into: .acquire)
        let first = try await request([0, 1], on: slow, options: LockOptions(label: "first"))
        let second = try await request([0, 1], count: count)
        line.resume()
        await end(holders[1])
        await clock.advance(by: .seconds(1))
        #expect(try await locks.status(of: "gpu").holders.last?.holder.label == "first")
        await end(first)
        #expect(grants.all == (count == 1 ? [0, 1, 1, 1] : [0, 1, 1]))
        await end(holders[0], picky, second)
    }

    /// On several threads the counts vary: changes can share a read, and a step can outlast `advance`.
    @Test(.enabled(if: dlock_has_one_thread(), "needs DLOCK_ONE_THREAD"))
    func `A hand-over and an idle minute cost the same at any pool size, and nothing for later waiters`() async throws {
        var costs: [[Int]] = []
        for size in [3, 60] {
            let (list, options) = (Array(0..<size), LockOptions(ttl: .seconds(3_600)))
            let clients = (2..<6).map { client($0 + UInt64(size)) }
            var tasks = [
                try await request(list, options: options), try await request(list, count: size - 1, options: options),
            ]
            for client in clients { tasks.append(try await request(list, on: client.locks)) }
            var calls: [Int] { clients.map { $0.line.callCount(of: .acquire) + $0.line.callCount(of: .status) } }
            let arrivals = calls
            // The ticket and the lane; and one look for room, unless more wait than the pool has resources.
            #expect(arrivals.last == (size == 3 ? 2 : 4))
            await clock.advance(by: .seconds(59))
            await end(tasks[0])
            costs.append(zip(calls, arrivals).map { $0 - $1 })
            await end(tasks)
        }
        #expect(costs[0] == costs[1])
        #expect(costs[0].last == 0)
    }

    @Test func `The first free resource is taken at any size, or a random one`() async throws {
        let pool = try locks.pool("gpu", of: (0..<20).reversed())
        var seen: [ResourcePick: Set<Int>] = [:]
        for pick in Array(repeating: [ResourcePick.first, .random], count: 8).joined() {
            seen[pick, default: []].insert(try await pool.picking(pick).withResource { resource, _ in resource })
        }
        #expect(seen[.first] == [19] && seen[.random, default: []].count > 3)
    }

    @Test(arguments: [-1, 0, 3]) func `An impossible count of resources is refused`(_ count: Int) async {
        await #expect(
            throws: LockError.invalid("the count must be between 1 and 2, the number of resources; it is \(count)")
        ) {
            try await locks.pool("gpu", of: [0, 1]).withResources(count: count) { _, _ in }
        }
    }

    @Test func `A request for two holds neither while one is locked by its own name`() async throws {
        let repair = try await locks.lock("gpu:pool:1").acquire()
        #expect(try await locks.pool("gpu", of: [0, 1]).withResourcesIfAvailable(count: 2) { all, _ in all } == nil)
        let waiter = try await request([0, 1], count: 2)
        #expect(try await store.status(of: LockName("gpu:pool:0")).isIdle)
        await repair.release()
        await clock.advance(by: .zero)
        #expect(grants.all == [0, 1])
        await end(waiter)
    }

    @Test(arguments: [false, true])
    func `A request for two resources is served between drains, and lets a drain between its entries pass`(
        isBetween: Bool
    )
        async throws
    {
        let (line, other) = client()
        let (earliest, waiter) = (
            try await locks.lock("gpu").acquire(), try await request([0, 1], count: 2, on: other)
        )
        // Five acquires pass: two resources, an attempt at each entry, and the first entry. The second entry stalls.
        if isBetween { try line.inject(nil, nil, nil, nil, nil, .stalledRequest, into: .acquire) }
        let first = try await nextDrain(after: earliest)
        let second = Task { try await locks.lock("gpu").withLock { _ in grants.add(-1) } }
        await clock.advance(by: .zero)
        line.resume()
        await first.release()
        await clock.advance(by: .seconds(2))
        #expect(grants.all == (isBetween ? [-1, 0, 1] : [0, 1]))
        await end(waiter, second)
    }

    @Test func `A resource passes on when its body releases it, or its minimum time ends`() async throws {
        let pool = try locks.pool("gpu", of: [0], options: LockOptions(holdAtLeast: .seconds(2)))
        try await pool.withResource { _, lease in
            let waiter = try await request([0])
            await lease.release()
            #expect(grants.all == [])
            await clock.advance(by: .seconds(2))
            #expect(grants.all == [0])
            await end(waiter)
        }
    }

    @Test(arguments: [1, 2]) func `Only as many holders are asked to yield as the waiter needs`(count: Int) async throws
    {
        let (stubborn, asked) = (try await request([0]), Recorder<Int>())
        let holders = (1...3).map { resource in
            Task {
                try await locks.pool("gpu", of: [resource]).withResource { _, lease in
                    let wanted = Latch<Void>()
                    lease.onContention { wanted.open(()) }
                    try await wanted.value()
                    asked.add(resource)
                    try await clock.sleep(for: .seconds(resource))
                }
            }
        }
        await clock.advance(by: .seconds(1))
        let waiter = try await request([0, 1, 2, 3], count: count)
        #expect(try await locks.list().map(\.name.text) == ["gpu"])
        await clock.advance(by: .seconds(5))
        #expect(asked.count == count && grants.all == [0] + asked.all.sorted())
        await end(holders + [stubborn, waiter])
        #expect(try await store.list().isEmpty)
    }

    @Test func `If a holder does not yield within two minutes, another one is asked`() async throws {
        let (pool, asked) = (
            try locks.pool("gpu", of: 0..<3, options: LockOptions(ttl: .seconds(3_600))), Recorder<Void>()
        )
        try await pool.withResources(count: 3) { _, held in
            for lease in held.leases { lease.onContention { asked.add(()) } }
            let waiter = try await request([0, 1, 2])
            await clock.advance(by: .seconds(119))
            #expect(asked.count == 1)
            await clock.advance(by: .seconds(31))
            #expect(asked.count == 2)
            await end(waiter)
        }
    }

    @Test func `A reservation lasts for its time to live`() async throws {
        let reservation = try await locks.pool("gpu", of: [2, 1, 0]).reserve(count: 2, ttl: .seconds(100))
        #expect(reservation.resources == [2, 1])
        let waiter = try await request([1])
        await clock.advance(by: .seconds(99))
        #expect(
            try await locks.status(of: "gpu").holders.map(\.token) == reservation.leases.prefix(2).map(\.fencingToken)
        )
        await clock.advance(by: .seconds(1))
        #expect(grants.all == [1])
        await end(waiter)
    }
}
