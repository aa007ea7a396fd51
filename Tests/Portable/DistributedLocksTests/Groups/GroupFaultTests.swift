import DistributedLocks
import DistributedLocksTesting
import Testing

/// A group of locks is held entirely or not at all, also when it spans two stores and a connection fails. No claim (a
/// request's entry in a store) may stay behind without a lease through which the caller can release it.
///
/// Only the connection to `far` gets faults. `base` is the store behind a connection, read without faults.
@Suite struct GroupFaultTests {
    private let clock = ManualClock()
    private let near: FaultyStore
    private let far: FaultyStore
    private let services: [LockService]

    init() {
        let lifetime = StoreCapabilities.Lifetime.expiring(.seconds(1)...(.seconds(60)))
        near = FaultyStore(MemoryStore(clock: clock.leaseClock, lifetime: lifetime))
        far = FaultyStore(MemoryStore(clock: clock.leaseClock, lifetime: lifetime))
        services = [near, far].map { store in
            var configuration = LockConfiguration()
            configuration.ttl = .seconds(9)
            return LockService(store, configuration: configuration)
        }
    }

    /// Two locks in each of the stores.
    private func group() throws -> LockGroup {
        try LockGroup(services.flatMap { service in try ["a", "b"].map { try service.lock($0) } })
    }

    private func isIdle(_ store: FaultyStore) async throws -> Bool { try await store.base.list().isEmpty }

    /// Advances the clock until a task has ended, and returns its result.
    private func end<Value: Sendable>(of task: Task<Value, any Error>) async -> Result<Value, any Error> {
        let hasEnded = Recorder<Bool>()
        Task {
            _ = await task.result
            hasEnded.add(true)
        }
        while hasEnded.count == 0 { await clock.advance(by: .milliseconds(100)) }
        return await task.result
    }

    /// `place` picks which of the two acquires in `far` loses its reply. `inject` takes one fault for each of the next
    /// calls; `nil` is none.
    @Test(arguments: [0, 1])
    func `A lost reply while a group is acquired leaves no claim without a lease`(_ place: Int) async throws {
        try far.inject(place == 0 ? .lostReply : nil, place == 1 ? .lostReply : nil, into: .acquire)
        let group = try group()
        let leases = try await end(of: Task { try await group.acquire(timeout: .seconds(5)) }).get()
        #expect(leases.leases.allSatisfy { $0.state == .held })
        for store in [near, far] {
            let held = try await store.base.list()
            #expect(held.map(\.name.text) == ["a", "b"])
            #expect(held.allSatisfy { $0.holders.count == 1 && $0.waiters.isEmpty })
        }
        let tokens = try await far.base.list().flatMap(\.holders).compactMap(\.token)
        #expect(tokens.count == 2 && tokens.allSatisfy(leases.leases.map(\.fencingToken).contains))
        await leases.release()
        for store in [near, far] { #expect(try await isIdle(store)) }
    }

    @Test func `If one of two stores cannot be reached, nothing is held in the other one`() async throws {
        far.cutOff()
        let group = try group()
        let result = await end(of: Task { try await group.acquire(timeout: .seconds(5)) })
        #expect(throws: LockError.self) { try result.get() }
        #expect(try await isIdle(near))
    }

    @Test func `If one of two stores goes away, the body ends, and the other store has its locks back`() async throws {
        let group = try group()
        let work = Task {
            try await group.withLock { leases in
                far.cutOff()
                try await clock.leaseClock.sleep(for: .seconds(60))
            }
        }
        let result = await end(of: work)
        #expect(throws: LockError.lost(try LockName("a"), .expired)) { try result.get() }
        #expect(try await isIdle(near))
    }
}
