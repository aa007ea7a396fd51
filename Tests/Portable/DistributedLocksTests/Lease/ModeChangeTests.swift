import DistributedLocks
import DistributedLocksTesting
import Testing

/// A held lease can be downgraded from writer to reader, or upgraded from the only reader to the writer. The lease must
/// never count as a writer unless the store certainly has it as one. So a downgrade counts at once and is retried in
/// the background, and an upgrade of unknown outcome is undone.
///
/// `store` injects faults, and `store.base` is the store behind it. A stalled call waits for `resume()`.
@Suite struct ModeChangeTests {
    private let clock = ManualClock()
    private let store: FaultyStore
    private let service: LockService
    private let lock: ReadWriteLock

    init() throws {
        let expiring = StoreCapabilities.Lifetime.expiring(.seconds(1)...(.seconds(60)))
        store = FaultyStore(MemoryStore(clock: clock.leaseClock, lifetime: expiring))
        var configuration = LockConfiguration()
        configuration.ttl = .seconds(9)
        configuration.tokenOffset = 1_000
        service = LockService(store, configuration: configuration)
        lock = try service.readWriteLock("a")
    }

    /// The mode in which the store has the name held.
    private func modes() async throws -> [LockMode] { try await store.base.status(of: lock.name).holders.map(\.mode) }

    /// Waits until the store has the name held in this mode.
    private func wait(for mode: LockMode) async throws {
        while try await modes() != [mode] {
            await clock.advance(by: .milliseconds(100))
        }
    }

    @Test func `A writer goes on as a reader with the same token, and lets readers in`() async throws {
        let lease = try await lock.write.acquire()
        let token = lease.fencingToken
        #expect(try await lock.read.tryAcquire() == nil)
        try await lease.downgrade()
        #expect(lease.mode == .shared)
        #expect(lease.fencingToken == token)
        let reader = try #require(try await lock.read.tryAcquire())
        #expect(try await lock.write.tryAcquire() == nil)
        // A second downgrade sends no request.
        try await lease.downgrade()
        #expect(store.callCount(of: .changeMode) == 1)
        await lease.release()
        await reader.release()
        #expect(try await service.status(of: lock.name).isIdle)
    }

    @Test func `The only reader becomes the writer with a new token, and no other one does`() async throws {
        let (first, second) = (try await lock.read.acquire(), try await lock.read.acquire())
        #expect(try await !first.tryUpgrade())
        #expect(first.mode == .shared)
        await second.release()
        #expect(try await first.tryUpgrade())
        #expect(first.mode == .exclusive)
        #expect(first.fencingToken > second.fencingToken)
        #expect(try await service.status(of: lock.name).holders.map(\.token) == [first.fencingToken])
        #expect(try await first.tryUpgrade(), "it is the writer already")
        #expect(try await lock.read.tryAcquire() == nil)
        await first.release()
        #expect(try #require(try await lock.write.tryAcquire()).fencingToken > first.fencingToken)
    }

    @Test func `A scoped body may change the mode of its lease`() async throws {
        let token = try await lock.withWriteLock { lease in
            try await lease.downgrade()
            let other = try #require(try await lock.read.tryAcquire())
            await other.release()
            return lease.fencingToken
        }
        let next = try await lock.withReadLock { lease in
            let isWriter = try await lease.tryUpgrade()
            #expect(isWriter)
            return lease.fencingToken
        }
        #expect(next > token)
        #expect(try await service.status(of: lock.name).isIdle)
    }

    @Test func `A downgrade whose request or reply is lost is retried in the background`() async throws {
        let lease = try await lock.write.acquire()
        try store.inject(.lostRequest, .lostReply, into: .changeMode)
        async let change: Void = lease.downgrade()
        try await wait(for: .shared)
        while store.callCount(of: .changeMode) < 3 { await clock.advance(by: .milliseconds(100)) }
        try await change
        #expect(lease.mode == .shared)
        #expect(lease.state == .held)
        await lease.release()
    }

    @Test
    func `While the store cannot be reached, a downgraded lease counts as a reader, and the downgrade returns in time`()
        async throws
    {
        let lease = try await lock.write.acquire()
        try store.keepInjecting(.lostRequest, into: [.changeMode])
        let change = Task { try await lease.downgrade() }
        while lease.mode == .exclusive { await Task.yield() }
        await clock.advance(by: LockConfiguration().releaseTimeout)
        try await change.value
        #expect(try await modes() == [.exclusive])
        store.heal()
        try await wait(for: .shared)
        await lease.release()
        #expect(try await service.status(of: lock.name).isIdle)
    }

    @Test func `After an upgrade of unknown outcome the store is asked to make the lease a read lock`() async throws {
        let lease = try await lock.read.acquire()
        let token = lease.fencingToken
        try store.inject(.lostReply, into: .changeMode)
        await #expect(throws: LockError.unreachable(store: "memory:", reason: "the reply was lost")) {
            try await lease.tryUpgrade()
        }
        #expect(lease.mode == .shared)
        #expect(lease.fencingToken == token)
        try await wait(for: .shared)
        // The next change waits until the store has confirmed that downgrade.
        #expect(try await lease.tryUpgrade())
        await lease.release()
    }

    @Test func `A cancelled upgrade leaves a reader`() async throws {
        let lease = try await lock.read.acquire()
        try store.inject(.stalledReply, into: .changeMode)
        let change = Task { try await lease.tryUpgrade() }
        while store.stalledCount == 0 { await Task.yield() }
        change.cancel()
        await #expect(throws: CancellationError.self) { try await change.value }
        #expect(lease.mode == .shared)
        try await wait(for: .shared)
        await lease.release()
    }

    @Test func `A nested body cannot downgrade by starting while its upgrade is under way`() async throws {
        let reentrant = try service.readWriteLock("a", options: LockOptions(reentrant: true))
        try await reentrant.withReadLock { outer in
            try await reentrant.withReadLock { lease in
                try store.inject(.stalledReply, into: .changeMode)
                let upgrade = Task { try await lease.tryUpgrade() }
                #expect(await clock.settle { store.stalledCount == 1 })
                let downgrade = Task { try await lease.downgrade() }
                await clock.advance(by: .milliseconds(1))
                store.resume()
                let isWriter = try await upgrade.value
                #expect(isWriter)
                let error = await #expect(throws: LockError.self) { try await downgrade.value }
                #expect(error?.description.contains("outermost") == true)
                #expect(lease.mode == .exclusive)
            }
            // The refused downgrade must not block the next change.
            try await outer.downgrade()
            #expect(try await modes() == [.shared])
        }
    }

    @Test func `Closing the service ends a downgrade that the store does not answer, without a retry`() async throws {
        let lease = try await lock.write.acquire()
        try store.keepInjecting(.stalledRequest, into: [.changeMode])
        let downgrade = Task { try await lease.downgrade() }
        #expect(await clock.settle { store.stalledCount == 1 })
        await service.close()
        await #expect(throws: LockError.self) { try await downgrade.value }
        #expect(store.callCount(of: .changeMode) == 1)
    }

    @Test func `A downgrade that the store cancels is not retried, and the lease counts as a reader`() async throws {
        let store = ScriptedStore(clock: clock.leaseClock, changesModes: true)
        let lease = try await LockService(store).readWriteLock("a").write.acquire()
        try await lease.downgrade()
        await clock.advance(by: .seconds(5))
        #expect(lease.mode == .shared)
        #expect(store.modeChanges.all == [.shared])
        await lease.release()
    }

    @Test func `A lease that has ended does not change`() async throws {
        let lease = try await lock.write.acquire()
        try await store.lose(try #require(try await claim()), reason: .removed)
        await #expect(throws: LockError.lost(lock.name, .removed)) { try await lease.downgrade() }
        let second = try await lock.read.acquire()
        await second.release()
        await #expect(throws: LockError.released(lock.name)) { try await second.tryUpgrade() }
        // The store has lost the claim, and the holder does not know.
        let third = try await lock.read.acquire()
        _ = try await store.base.release(try #require(try await claim()))
        await #expect(throws: LockError.lost(lock.name, .removed)) { try await third.tryUpgrade() }
    }

    private func claim() async throws -> LockClaim? {
        let holder = try await store.base.status(of: lock.name).holders.first
        return holder.flatMap { holder in
            holder.owner.map { LockClaim(name: lock.name, mode: holder.mode, owner: $0) }
        }
    }

    @Test func `Permits have no other mode, and some stores cannot change any`() async throws {
        let permit = try await service.semaphore("p", permits: 2).permit.acquire()
        await #expect(throws: LockError.self) { try await permit.downgrade() }
        #expect(permit.mode == .permit(of: 2))
        let lease = try await lock.write.acquire()
        let refusal = LockError.unsupported(store: "memory:", feature: "another mode")
        try store.inject(.refusal(refusal), into: .changeMode)
        await #expect(throws: refusal) { try await lease.downgrade() }
        #expect(lease.mode == .exclusive, "what the store can never do does not happen")
        await lease.release()
    }
}
