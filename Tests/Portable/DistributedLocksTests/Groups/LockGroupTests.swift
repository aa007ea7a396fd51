import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// Several locks: all of them or none, in one order.
@Suite struct LockGroupTests {
    let clock = ManualClock()
    let store: MemoryStore
    let service: LockService

    init() {
        store = MemoryStore(clock: clock.leaseClock)
        service = LockService(store, configuration: .testing())
    }

    /// Waits until so many requests are queued for a name.
    private func expectWaiters(_ count: Int, for name: String) async throws {
        let name = try LockName(name)
        let areThere = try await clock.settle { try await store.status(of: name).waiters.count == count }
        #expect(areThere)
    }

    private func heldNames() async throws -> [String] { try await store.list().map(\.name.text) }

    // MARK: The locks of a group

    @Test func `A group has each name once, in byte order, in the strongest mode`() throws {
        let locks = [
            try service.lock("c"), try service.readWriteLock("b").read, try service.semaphore("s", permits: 2).permit,
            try service.lock("a"), try service.readWriteLock("b").write, try service.readWriteLock("r").read,
            try service.semaphore("s", permits: 2).permit, try service.readWriteLock("r").read, try service.lock("Z"),
        ]
        for locks in [locks, locks.reversed()] {
            let group = try LockGroup(locks)
            #expect(group.locks.map(\.name.text) == ["Z", "a", "b", "c", "r", "s"])
            #expect(
                group.locks.map(\.mode) == [.exclusive, .exclusive, .exclusive, .exclusive, .shared, .permit(of: 2)]
            )
        }
        let error = #expect(throws: LockError.self) {
            try LockGroup([service.semaphore("s", permits: 2).permit, service.semaphore("s", permits: 3).permit])
        }
        #expect(error?.description == "\"s\" cannot have 2 and 3 permits: all users must agree on one number")
        #expect(throws: LockError.invalid("the name of a lock must not be empty")) { try service.lock(all: ["a", ""]) }
    }

    @Test func `The same name of two services is two locks, in the same order for all`() async throws {
        let other = LockService(MemoryStore(clock: clock.leaseClock), configuration: .testing())
        let locks = [try service.lock("a"), try other.lock("a")]
        let group = try LockGroup(locks)
        #expect(group.locks.count == 2)
        #expect(
            try LockGroup(locks.reversed()).locks.map { $0.service === other }
                == group.locks.map { $0.service === other }
        )
        try await group.withLock { leases in
            #expect(leases.leases.count == 2)
            for lock in locks {
                let other = try await lock.tryAcquire()
                #expect(other == nil)
            }
        }
    }

    @Test func `A group of no locks holds nothing, and runs its body`() async throws {
        let result = try await service.lock(all: [String]()).withLock { leases in
            #expect(leases.state == .held)
            return 7
        }
        #expect(result == 7)
    }

    // MARK: All or none

    @Test func `All locks are held by the body, with their tokens, and free after it`() async throws {
        let last = try await service.lock("b").withLock { $0.fencingToken }
        try await service.lock(all: ["b", "a"]).withLock { leases in
            #expect(leases.leases.map(\.name.text) == ["a", "b"])
            #expect(try #require(leases["b"]).fencingToken > last)
            #expect(leases["c"] == nil)
            try leases.checkHeld()
            #expect(try await heldNames() == ["a", "b"])
        }
        #expect(try await heldNames().isEmpty)
    }

    @Test(arguments: ["a", "b", "c"])
    func `If one lock is not free, a group that does not wait holds none`(_ taken: String) async throws {
        let lease = try await service.lock(taken).acquire()
        let group = try service.lock(all: ["a", "b", "c"])
        #expect(try await group.tryAcquire() == nil)
        #expect(try await group.withLockIfAvailable { _ in Issue.record("the body ran") } == nil)
        let error = await #expect(throws: LockError.self) { try await group.acquire(timeout: .zero) }
        #expect(error?.name?.text == taken)
        #expect(try await heldNames() == [taken])
        await lease.release()
        let leases = try #require(try await group.tryAcquire())
        #expect(leases.leases.count == 3)
        await leases.release()
    }

    @Test(arguments: ["a", "b", "c"])
    func `A group waits for one lock while it holds those before it`(_ taken: String) async throws {
        let lease = try await service.lock(taken).acquire()
        let queued = Recorder<String>()
        let group = try service.lock(all: ["a", "b", "c"])
        let waiting = Task { try await group.acquire { name, _ in queued.add(name.text) } }
        try await expectWaiters(1, for: taken)
        // The request is in the queue a moment before its caller gets the report.
        await clock.settle { queued.count > 0 }
        #expect(queued.all == [taken])
        #expect(try await heldNames() == ["a", "b", "c"].filter { $0 <= taken })
        await lease.release()
        let leases = try await waiting.value
        #expect(leases.leases.map(\.name.text) == ["a", "b", "c"])
        #expect(await leases.release() == [.released, .released, .released])
        #expect(try await heldNames().isEmpty)
    }

    @Test func `One deadline is for all locks together, and the error names the lock that was not granted`()
        async throws
    {
        let (b, c) = (try await service.lock("b").acquire(), try await service.lock("c").acquire())
        let group = try service.lock(all: ["a", "b", "c"])
        let waiting = Task { try await group.acquire(timeout: .seconds(5)) }
        try await expectWaiters(1, for: "b")
        clock.jump(to: .at(3))
        await b.release()
        try await expectWaiters(1, for: "c")
        clock.jump(to: .at(5))
        let error = await #expect(throws: LockError.self) { try await waiting.value }
        #expect(error?.name?.text == "c")
        #expect(try await heldNames() == ["c"])
        await c.release()
    }

    @Test(arguments: ["a", "b", "c"])
    func `A cancelled wait leaves nothing behind`(_ taken: String) async throws {
        let lease = try await service.lock(taken).acquire()
        let group = try service.lock(all: ["a", "b", "c"])
        let waiting = Task { try await group.withLock { _ in Issue.record("the body ran") } }
        try await expectWaiters(1, for: taken)
        waiting.cancel()
        await #expect(throws: CancellationError.self) { try await waiting.value }
        #expect(try await heldNames() == [taken])
        #expect(try await store.status(of: lease.name).waiters.isEmpty)
        await lease.release()
    }

    // MARK: Loss

    @Test func `The loss of a lock ends the wait for the others`() async throws {
        let lease = try await service.lock("b").acquire()
        let group = try service.lock(all: ["a", "b"])
        let waiting = Task { try await group.withLock { _ in Issue.record("the body ran") } }
        try await expectWaiters(1, for: "b")
        _ = try await service.forceRelease("a")
        let loss = LockError.lost(try LockName("a"), .revoked)
        await #expect(throws: loss) { try await waiting.value }
        #expect(try await heldNames() == ["b"])
        #expect(try await store.status(of: lease.name).waiters.isEmpty)
        await lease.release()
    }

    @Test(arguments: ["a", "b"])
    func `The loss of one lock cancels the body, and frees the others`(_ lost: String) async throws {
        let group = try service.lock(all: ["a", "b"])
        let began = Gate()
        let lostNames = Recorder<String>()
        let work = Task { [clock] in
            try await group.withLock { leases in
                leases.onLoss { name, _ in lostNames.add(name.text) }
                began.open()
                #expect(await clock.settle { Task.isCancelled })
                #expect(leases.state == .lost(.revoked))
                #expect(throws: LockError.self) { try leases.checkHeld() }
            }
        }
        await began.pass()
        _ = try await service.forceRelease(lost)
        let loss = LockError.lost(try LockName(lost), .revoked)
        await #expect(throws: loss) { try await work.value }
        #expect(lostNames.all == [lost])
        #expect(try await heldNames().isEmpty)
    }

    // MARK: Re-entrancy

    @Test func `A re-entrant group runs under the leases that its task has, and acquires the others`() async throws {
        let options = LockOptions(reentrant: true)
        let group = try service.lock(all: ["c", "b", "a"], options: options)
        try await service.lock("b", options: options).withLock { outer in
            try await group.withLock { leases in
                #expect(leases.leases.map(\.name.text) == ["a", "b", "c"])
                #expect(leases["b"]?.fencingToken == outer.fencingToken)
                try await group.withLockInCurrentTask { #expect($0.leases.count == 3) }
            }
            #expect(try await heldNames() == ["b"])
            try outer.checkHeld()
        }
        #expect(try await heldNames().isEmpty)
    }

    // MARK: Many

    /// Each name is held by one task at a time, and nobody waits for ever.
    @Test func `Twenty tasks with overlapping groups do not wait for each other in a circle`() async throws {
        let names = (0..<6).map { "n\($0)" }
        let holds = Recorder<String>()
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            for number in 0..<20 {
                tasks.addTask { [service] in
                    var random = SeededGenerator(seed: UInt64(number))
                    for _ in 0..<50 {
                        let wanted = names.shuffled(using: &random).prefix(Int.random(in: 1...4, using: &random))
                        try await service.lock(all: wanted).withLock { leases in
                            let before = wanted.map { name in leases[name]?.fencingToken.rawValue ?? 0 }
                            await Task.yield()
                            for (name, token) in zip(wanted, before) { holds.add("\(name) \(token)") }
                        }
                    }
                }
            }
            try await tasks.waitForAll()
        }
        #expect(Set(holds.all).count == holds.count, "two holders had the same token")
        // Tokens were written down in the order of the holds, so that each name's grew.
        for name in names {
            let tokens = holds.all.filter { $0.hasPrefix("\(name) ") }.compactMap {
                UInt64($0.dropFirst(name.count + 1))
            }
            #expect(tokens == tokens.sorted())
        }
        #expect(try await heldNames().isEmpty)
    }
}

extension LockError {
    /// The lock that was not granted.
    fileprivate var name: LockName? {
        switch self {
        case .busy(let name, _), .timedOut(let name, _, _): name
        default: nil
        }
    }
}
