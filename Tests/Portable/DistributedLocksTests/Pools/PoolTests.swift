import DistributedLocksTesting
import MetricsTestKit
import Testing

@testable import DistributedLocks

/// A pool gives each holder some of its named resources for itself. These tests cover failures, timeouts and status on
/// the memory store; the conformance suite covers order and exclusion on every store.
///
/// The pool `gpu` is built from plain locks. `gpu:pool:0` is resource 0, and `gpu:pool` is the queue of waiters. A
/// holder also has an entry for each resource: a shared lock on `gpu`, labelled `dlock-pool TOKEN RESOURCE,LABEL`. So
/// an exclusive lock on `gpu`, a drain, waits for all holders and admits no new ones.
@Suite struct PoolTests {
    let clock = ManualClock()
    let store: MemoryStore
    let locks: LockService
    /// The resources that holders have got, in order.
    let grants = Recorder<Int>()

    init() {
        store = MemoryStore(clock: clock.leaseClock, lifetime: .expiring(.seconds(1) ... .seconds(3_600)))
        locks = LockService(store, configuration: .testing())
    }

    /// Another client, whose connection `line` takes injected faults. `offset` is added to its fencing tokens.
    func client(_ seed: UInt64 = 2, offset: UInt64 = 0) -> (line: FaultyStore, locks: LockService) {
        let line = FaultyStore(store)
        let configuration = LockConfiguration.testing {
            ($0.random, $0.tokenOffset) = (RandomSource(SeededGenerator(seed: seed)), offset)
        }
        return (line, LockService(line, configuration: configuration))
    }

    /// Starts a task that asks for `count` of the resources in `list`, and holds them until it is cancelled. Returns
    /// once the task holds or waits.
    func request(
        _ list: [Int],
        count: Int = 1,
        on service: LockService? = nil,
        timeout: Duration? = nil,
        options: LockOptions = LockOptions()
    ) async throws -> Task<Void, any Error> {
        let pool = try (service ?? locks).pool("gpu", of: list, options: options)
        let task = Task {
            try await pool.withResources(count: count, timeout: timeout) { resources, _ in
                resources.forEach(grants.add)
                try await clock.sleep(for: .seconds(1_000_000))
            }
        }
        await clock.advance(by: .zero)
        return task
    }

    /// Cancels requests, and lets their resources pass on.
    func end(_ tasks: Task<Void, any Error>...) async { await end(tasks) }

    func end(_ tasks: [Task<Void, any Error>]) async {
        for task in tasks { task.cancel() }
        for task in tasks { _ = await task.result }
        await clock.advance(by: .zero)
    }

    /// Replaces the drain `first` by a second one. Behind a second drain a waiter keeps its resources, so that drains
    /// cannot starve it.
    func nextDrain(after first: Lease) async throws -> Lease {
        let second = Task { try await locks.lock("gpu").acquire() }
        await clock.advance(by: .zero)
        await first.release()
        await clock.advance(by: .zero)
        return try await second.value
    }

    @Test func `While the list changes, old and new clients share the resources that both have`() async throws {
        let old = [try await request([0, 1]), try await request([0, 1])]
        let new = [try await request([1, 2]), try await request([1, 2])]
        #expect(grants.all == [0, 1, 2])
        await end(old[0])
        #expect(grants.all == [0, 1, 2])
        await end(old[1])
        #expect(grants.all == [0, 1, 2, 1])
        await end(new[0], new[1])
        #expect(try await store.list().isEmpty)
    }

    @Test func `The resource of a crashed holder passes on when its lease ends, after its body has ended`() async throws
    {
        let (line, other) = client()
        let (crashed, waiter) = (try await request([0], on: other), try await request([0]))
        line.cutOff()
        await clock.advance(by: .milliseconds(29_900))
        #expect(grants.all == [0])
        let failure = Task { await crashed.result }
        await clock.advance(by: .milliseconds(100))
        #expect(grants.all == [0, 0])
        #expect(try await locks.status(of: "gpu").holders.map(\.resource) == ["0"])
        await end(waiter)
        await clock.advance(by: .seconds(120))
        await #expect(throws: LockError.self) { try await failure.value.get() }
    }

    @Test func `A first waiter that has crashed delays the others by 15 s at most, however long its lease`()
        async throws
    {
        let (line, other) = client()
        let holder = try await request([0])
        let crashed = try await request([0, 1], count: 2, on: other, options: LockOptions(ttl: .seconds(3_600)))
        let next = try await request([1])
        #expect(grants.all == [0])
        line.cutOff()
        await clock.advance(by: .seconds(15))
        #expect(grants.all == [0, 1])
        await end(holder, next)
        await clock.advance(by: .seconds(10))
        await end(crashed)
    }

    @Test func `A timeout names the pool and its holders, and leaves nothing`() async throws {
        let holder = try await request([0], options: LockOptions(label: "a, b"))
        let before = try await store.list().map(\.name)
        for waiter in [try await request([0], timeout: .seconds(5)), try await request([0], timeout: .seconds(2))] {
            await clock.advance(by: .seconds(5))
            let error = await #expect(throws: LockError.self) { try await waiter.value }
            guard case .timedOut(let name, _, let contention) = error else { throw try #require(error) }
            #expect(name.text == "gpu" && contention.holders.map(\.label) == ["a, b"])
        }
        await end(try await request([0]))
        #expect(try await store.list().map(\.name) == before)
        #expect(try await store.list().allSatisfy(\.waiters.isEmpty))
        await end(holder)
    }

    @Test func `A request that does not wait takes only a resource that no waiter needs`() async throws {
        let pool = try locks.pool("gpu", of: [0, 1])
        let holder = try await request([0])
        #expect(try await pool.withResourceIfAvailable { resource, _ in resource } == 1)
        // Stands for a waiter that has reached the front of the queue, and has not taken a resource yet.
        let turn = try await locks.lock("gpu:pool").acquire()
        #expect(try await pool.withResourceIfAvailable { resource, _ in resource } == nil)
        await end(holder)
        #expect(try await pool.withResourceIfAvailable { resource, _ in resource } == 0)
        await turn.release()
    }

    @Test func `Two resources that become free together go to two waiters`() async throws {
        let taken = try await locks.lock(all: ["gpu:pool:0", "gpu:pool:1"]).acquire()
        let waiters = [try await request([0, 1]), try await request([0, 1])]
        await taken.release()
        await clock.advance(by: .zero)
        #expect(grants.all.sorted() == [0, 1])
        await end(waiters[0], waiters[1])
        #expect(try await store.list().isEmpty)
    }

    @Test func `An exclusive lock on the name drains the pool`() async throws {
        let holder = try await request([0, 1])
        let drain = Task { try await locks.lock("gpu").acquire() }
        await clock.advance(by: .zero)
        let waiter = try await request([0, 1])
        #expect(try await locks.status(of: "gpu").waiters.count == 2)
        await end(holder)
        #expect(grants.all == [0])
        #expect(try await store.list().map(\.name.text) == ["gpu", "gpu:pool"])
        try await drain.value.release()
        await clock.advance(by: .zero)
        #expect(grants.all == [0, 0])
        await end(waiter)
    }

    @Test func `A list shows a pool as one name, and a resource that is locked by itself as another`() async throws {
        let repair = try await locks.lock("gpu:pool:0").acquire()
        let tasks = [try await request([0, 1]), try await request([0, 1])]
        let list = try await locks.list()
        #expect(list.map(\.name.text) == ["gpu", "gpu:pool:0"])
        #expect(list[0].holders.map(\.resource) == ["1"] && list[0].waiters.count == 1)
        await end(tasks[0], tasks[1])
        await repair.release()
    }

    @Test func `Of two entries for one resource a status shows the later`() throws {
        let holders = ["dlock-pool 7 a b,old", "dlock-pool 9 a b,new, 2", "dlock-pool x", "dlock-pool 8 c"].map {
            LockStatus.Participant(holder: Holder(label: $0), mode: .shared)
        }
        let pool = LockStatus(name: try LockName("gpu"), holders: holders).asPool(queue: nil)
        #expect(pool.holders.map(\.resource) == ["a b", nil, "c"])
        #expect(pool.holders.map(\.holder.label) == ["new, 2", "dlock-pool x", nil])
        #expect(pool.holders.map(\.token?.rawValue) == [9, nil, 8])
    }

    @Test func `A forced release by the token of the status frees the resource of a holder that hangs`() async throws {
        let (line, hanging) = client(offset: 100)
        let admin = client(3, offset: 100).locks
        let holder = try await request([0], on: hanging, options: LockOptions(label: "job"))
        let waiter = try await request([0])
        try line.keepInjecting(.stalledRequest, into: [.release])
        let (name, token) = (try LockName("gpu"), try #require(try await admin.status(of: "gpu").holders.first?.token))
        #expect(try await admin.status(of: "gpu:pool:0").holders.first?.token == token)
        await #expect(throws: LockError.self) { try await admin.forceRelease(name, from: .token(.init(rawValue: 1))) }
        #expect(try await admin.forceRelease(name, from: .token(token)).map(\.label) == ["job"])
        await clock.advance(by: .zero)
        #expect(grants.all == [0, 0])
        line.heal()
        line.resume()
        await #expect(throws: LockError.self) { try await holder.value }
        await end(waiter)
    }

    /// `step` is how many of the request's three acquires (queue, resource, entry) succeed before the fault.
    @Test(arguments: 0..<3, [Fault.lostRequest, .lostReply])
    func `A request that fails at any step leaves nothing`(_ step: Int, _ fault: Fault) async throws {
        let (line, other) = client()
        for _ in 0..<step { try line.inject(nil, into: .acquire) }
        try line.inject(fault, fault, into: .acquire)
        await #expect(throws: LockError.self) { try await other.pool("gpu", of: [0]).withResource { _, _ in } }
        #expect(try await store.list().isEmpty)
    }

    @Test func `A large pool finds its last free resource with few requests`() async throws {
        let (line, other) = client()
        let pool = try PoolLocks(locks, LockName("gpu"), resources: (0..<200).map(String.init), options: LockOptions())
        let held = try await pool.acquire(count: 199, .none)
        let last = try await other.pool("gpu", of: 0..<200).withResource { resource, _ in resource }
        #expect(last == 199)
        #expect(line.callCount(of: .acquire) == 3)
        await held.release()
    }

    @Test func `Metrics count a request once, and a long label is cut to fit`() async throws {
        let metrics = TestMetrics()
        let locks = LockService(store, configuration: .testing { $0.metricsFactory = metrics })
        let options = LockOptions(label: String(repeating: "ü", count: 512))
        let label = try await locks.pool("gpu", of: [0], options: options).withResource { _, _ in
            try await locks.status(of: "gpu").holders.first?.holder.label
        }
        #expect(label == String(repeating: "ü", count: 504))
        #expect(
            try metrics.expectTimer("lock.acquire", [("store", "memory:"), ("outcome", "acquired")]).values.count == 1
        )
    }

    @Test func `A bad list of resources is refused with advice`() {
        let lists: [([String], String)] = [
            ([], "1 to 4096"), (["a", "a"], "listed twice"), ([""], "cannot be"), (["a,b"], "no comma"),
            (["a\n"], "cannot be"), ([" a"], "cannot be"), ([String(repeating: "a", count: 129)], "1 to 128 bytes"),
        ]
        for (list, text) in lists {
            #expect(
                #expect(throws: LockError.self) { try locks.pool("p", of: list) }?.description.contains(text) == true
            )
        }
        #expect(throws: LockError.self) { try locks.pool("p", of: 0...) }
        #expect(throws: LockError.self) { try locks.pool(String(repeating: "p", count: 1_020), of: [1]) }
        #expect(throws: LockError.self) { try locks.pool("p", of: [1], options: LockOptions(reentrant: true)) }
    }

    @Test func `A waiter that loses its resource behind a drain queues again`() async throws {
        let (first, waiter) = (try await locks.lock("gpu").acquire(), try await request([0]))
        let drain = try await nextDrain(after: first)
        #expect(try await locks.forceRelease("gpu:pool:0").count == 1)
        await clock.advance(by: .zero)
        let repair = try await locks.lock("gpu:pool:0").acquire(timeout: .zero)
        await drain.release()
        await clock.advance(by: .zero)
        #expect(grants.all == [])
        await repair.release()
        await clock.advance(by: .zero)
        #expect(grants.all == [0])
        await end(waiter)
    }

    @Test func `A body in the current task holds several resources until it returns`() async throws {
        let pool = try locks.pool("gpu", of: 0..<3)
        try await pool.withResourcesInCurrentTask(count: 2) { resources, held in
            #expect(resources == [0, 1])
            for lease in held.leases { #expect(lease.state.isValid) }
            let spare = try await pool.withResourceIfAvailable { resource, _ in resource }
            #expect(spare == 2)
        }
        #expect(try await store.list().isEmpty)
    }

    @Test func `A body in the current task sees the loss of its entry, after which a drain can begin`() async throws {
        let pool = try locks.pool("gpu", of: [0])
        await #expect(throws: LockError.lost(pool.name, .revoked)) {
            try await pool.withResourceInCurrentTask { _, lease in
                let losses = Recorder<LossReason>()
                lease.onLoss(losses.add)
                var states = lease.states.makeAsyncIterator()
                _ = try await store.forceRelease(pool.name, from: .any)
                #expect(lease.state == .lost(.revoked) && losses.all == [.revoked])
                #expect(await states.next() == .lost(.revoked))
            }
        }
    }
}
