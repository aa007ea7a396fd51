import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// Acquires that succeed or fail; a failed one leaves no claim in the store.
@Suite struct AcquireTests {
    let scene = ServiceScene()
    var store: ScriptedStore { scene.store }
    var clock: ManualClock { scene.clock }

    @Test(arguments: [nil, Duration.seconds(5), .zero, .seconds(-3)])
    func `The store gets the claim, holder, ttl and wait limit of a request`(timeout: Duration?) async throws {
        clock.jump(to: .at(100))
        let lease = try await scene.lock("orders/42").acquire(timeout: timeout)
        let request = try #require(store.acquired.all.first)
        #expect(request.claim.name.text == "orders/42")
        #expect(request.claim.mode == .exclusive)
        #expect(request.ttl == .seconds(30))
        #expect(request.holder.host == "web-3")
        #expect(request.holder.waitingSince == UnixTime(microseconds: 1_700_000_000_000_000))
        switch timeout {
        case nil: #expect(request.waitLimit == .unlimited)
        case .seconds(5): #expect(request.waitLimit == .until(.at(105)))
        default: #expect(request.waitLimit == .none)
        }
        #expect(lease.holder == request.holder)
        #expect(lease.fencingToken == FencingToken(rawValue: 1))
        #expect(lease.mode == .exclusive)
    }

    @Test func `Each attempt has an owner of its own`() async throws {
        for _ in 0..<3 { await (try await scene.lock().acquire()).release() }
        #expect(Set(store.acquired.all.map(\.claim.owner)).count == 3)
    }

    @Test func `A held lock is busy at once, timed out after a wait, and nil for the forms that try`() async throws {
        let answer = Contention(holders: [Holder(host: "web-9")], ahead: 2)
        var contention = answer
        contention.observedAt = scene.service.configuration.wallClock.now
        store.onAcquire { [clock] request in
            if case .until(let deadline) = request.waitLimit { clock.jump(to: deadline) }
            return .unavailable(answer)
        }
        let lock = try scene.lock()
        await #expect(throws: LockError.timedOut(lock.name, after: .seconds(5), contention)) {
            try await lock.acquire(timeout: .seconds(5))
        }
        for timeout in [Duration.zero, .seconds(-1)] {
            await #expect(throws: LockError.busy(lock.name, contention)) { try await lock.acquire(timeout: timeout) }
        }
        #expect(try await lock.tryAcquire() == nil)
        let result = try await lock.withLockIfAvailable { _ in Issue.record("the body ran without the lock") }
        #expect(result == nil)
        #expect(store.released.count == 0, "the store has said that nothing is left")
    }

    @Test func `A waiter gets the holders; the error says how long they have held the lock`()
        async throws
    {
        let told = Recorder<Contention>()
        var holder = Holder(host: "web-9", processID: 7)
        holder.waitingSince = UnixTime(microseconds: 1_699_999_000_000_000)
        holder.heldSince = UnixTime(microseconds: 1_699_999_940_000_000)
        store.onAcquire { [holder] request in
            request.onQueued?(Contention(holders: [holder], ahead: 0))
            return .unavailable(Contention(holders: [holder], ahead: 0))
        }
        let lock = try scene.lock()
        let error = await #expect(throws: LockError.self) {
            try await lock.acquire(timeout: .seconds(5), onQueued: { told.add($0) })
        }
        #expect(told.all.map(\.observedAt) == [scene.service.configuration.wallClock.now])
        #expect(error?.description == "timed out after 0 ms waiting for \"a\": held by web-9 (pid 7) for 60 s")
    }

    @Test func `A forced release from another holder names the present one, and when it was seen`() async throws {
        let configuration = LockConfiguration.testing()
        let service = LockService(MemoryStore(clock: clock.leaseClock), configuration: configuration)
        let lease = try await service.lock("a").acquire()
        let error = await #expect(throws: LockError.self) {
            try await service.forceRelease(lease.name, from: .token(FencingToken(rawValue: 99)))
        }
        guard case .busy(lease.name, let contention) = error else {
            Issue.record("\(String(describing: error))")
            return
        }
        #expect(contention.holders.map(\.host) == ["web-3"])
        #expect(contention.observedAt == configuration.wallClock.now)
        #expect(try await service.forceRelease(lease.name, from: .owner(lease.owner)).count == 1)
        #expect(lease.state == .lost(.revoked))
    }

    @Test func `The error of a request that the store refuses as invalid names the lock`() async throws {
        let service = LockService(MemoryStore(clock: clock.leaseClock), configuration: .testing())
        let lease = try await service.semaphore("pool", permits: 2).permit.acquire()
        let reason = "\"pool\" cannot be locked: the semaphore is in use with 2 permits; 3 were requested"
        await #expect(throws: LockError.invalid(reason)) {
            try await service.semaphore("pool", permits: 3).permit.acquire()
        }
        await lease.release()
    }

    @Test func `A failed request is withdrawn before its error is thrown`() async throws {
        let error = store.unreachable
        store.onAcquire { _ in throw error }
        await #expect(throws: error) { try await scene.lock().acquire() }
        #expect(store.released.all == store.acquired.all.map(\.claim))
        await #expect(throws: error) { try await scene.lock().tryAcquire() }
    }

    @Test func `A withdrawal is awaited until its timeout, and goes on until the store has confirmed it`() async throws
    {
        let error = store.unreachable
        store.onAcquire { _ in throw error }
        store.onRelease { [clock] _ in
            if clock.now < .at(8) { throw error }
            return .notFound
        }
        let lock = try scene.lock()
        let work = Task { try await lock.acquire() }
        await clock.settle { store.released.count == 1 }
        await scene.advance(to: 1)
        await #expect(throws: error) { try await work.value }
        #expect(clock.now == .at(1))
        await scene.advance(to: 20)
        let attempts = store.released.count
        #expect(attempts > 3)
        await scene.advance(to: 40)
        #expect(store.released.count == attempts)
        #expect(Set(store.released.all) == Set(store.acquired.all.map(\.claim)))
    }

    @Test func `A cancelled wait ends at once, and is withdrawn`() async throws {
        store.onAcquire { [clock] _ in
            try await clock.leaseClock.sleep(for: .seconds(1_000))
            return .unavailable(Contention())
        }
        let lock = try scene.lock()
        let work = Task { try await lock.acquire() }
        await clock.settle { clock.sleeperCount == 1 }
        work.cancel()
        await #expect(throws: CancellationError.self) { try await work.value }
        #expect(store.released.all == store.acquired.all.map(\.claim))
        #expect(clock.now == .at(0))
    }

    @Test func `A grant at the moment of the cancellation is given back`() async throws {
        let gate = store.stallAcquires()
        let lock = try scene.lock()
        let work = Task { try await lock.withLock { _ in Issue.record("the body ran after cancellation") } }
        await clock.settle { store.acquired.count == 1 }
        work.cancel()
        gate.open()
        await #expect(throws: CancellationError.self) { try await work.value }
        #expect(store.released.all == store.acquired.all.map(\.claim))
    }

    @Test func `A cancelled task sends no request`() async throws {
        let lock = try scene.lock()
        let work = Task {
            withUnsafeCurrentTask { $0?.cancel() }
            return try await lock.acquire()
        }
        await #expect(throws: CancellationError.self) { try await work.value }
        #expect(store.acquired.count == 0)
    }

    @Test(arguments: 0..<20)
    func `A cancellation during the grant leaves a lease or an empty store`(seed: UInt64) async throws {
        let clock = ManualClock()
        let store = MemoryStore(clock: clock.leaseClock)
        let lock = try LockService(store, configuration: .testing()).lock("a")
        var random = SeededGenerator(seed: seed)
        for _ in 0..<50 {
            let first = try await lock.acquire()
            let work = Task { try await lock.withLock { _ in } }
            for _ in 0..<Int.random(in: 0..<6, using: &random) { await Task.yield() }
            async let release = first.release()
            for _ in 0..<Int.random(in: 0..<4, using: &random) { await Task.yield() }
            work.cancel()
            _ = await work.result
            _ = await release
            #expect(try await store.list().isEmpty)
        }
    }

    @Test func `Modes that the store does not know are refused before anything is sent`() async throws {
        let store = ScriptedStore(clock: ManualClock().leaseClock, modes: [.exclusive])
        let service = LockService(store, configuration: .testing())
        await #expect(throws: LockError.unsupported(store: "scripted:", feature: "shared locks")) {
            try await service.readWriteLock("a").read.acquire()
        }
        await #expect(throws: LockError.unsupported(store: "scripted:", feature: "semaphores")) {
            try await service.semaphore("a", permits: 2).withPermit { _ in }
        }
        await #expect(throws: LockError.unsupported(store: "scripted:", feature: "listing names")) {
            try await service.list()
        }
        await #expect(throws: LockError.unsupported(store: "scripted:", feature: "forced release")) {
            try await service.forceRelease("a")
        }
        #expect(store.acquired.count == 0)
    }

    @Test func `Bad arguments are refused`() async throws {
        #expect(throws: LockError.self) { try scene.service.lock("") }
        #expect(throws: LockError.self) { try scene.service.semaphore("a", permits: 0) }
        let long = ServiceScene { $0.holder.label = String(repeating: "x", count: 257) }
        await #expect(throws: LockError.self) { try await long.lock().acquire() }
        #expect(long.store.acquired.count == 0)
    }
}
