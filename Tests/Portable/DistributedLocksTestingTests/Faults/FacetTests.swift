import DistributedLocks
import DistributedLocksTesting
import Testing

/// A facet is an optional internal ability of a store, for which the library takes a special path: a release without a
/// task, a read without a write, renewals by server, or a wait for the connection. `FaultyStore`, which injects faults,
/// must keep the facets of the store that it wraps, or fault tests would miss those paths.
///
/// `FacetStore` has every facet, and records its calls. With `declines` it refuses the prompt release, so that the
/// ordinary one follows. `inject` takes one fault for each of the next calls; `nil` is none.
@Suite struct FacetTests {
    private let clock = ManualClock()

    @Test(arguments: [false, true], [false, true])
    func `A release is tried without a task first`(isWrapped: Bool, declines: Bool) async throws {
        let bare = FacetStore(clock: clock.leaseClock, declines: declines)
        let faulty = FaultyStore(bare)
        let locks = isWrapped ? LockService(faulty) : LockService(bare)
        #expect(try await locks.lock("a").acquire().release() == .released)
        #expect(bare.calls == (declines ? ["prompt release", "release"] : ["prompt release"]))
        #expect(faulty.callCount(of: .release) == (isWrapped ? 1 : 0))
    }

    @Test(arguments: [false, true])
    func `Each attempt at a release takes one fault`(declines: Bool) async throws {
        let bare = FacetStore(clock: clock.leaseClock, declines: declines)
        let store = FaultyStore(bare)
        let locks = LockService(store)
        try store.inject(nil, .stalledRequest, into: .release)
        #expect(try await locks.lock("a").acquire().release() == .released)

        let lease = try await locks.lock("a").acquire()
        let release = Task { await lease.release() }
        #expect(await clock.settle { store.stalledCount == 1 })
        #expect(try await !bare.status(of: lease.name).isIdle)
        store.resume()
        #expect(await release.value == .released)
        #expect(store.callCount(of: .release) == 2)
    }

    @Test func `No release reaches the store while its connection is cut off`() async throws {
        let bare = FacetStore(clock: clock.leaseClock)
        let store = FaultyStore(bare)
        let lease = try await LockService(store).lock("a").acquire()
        store.cutOff()
        let release = Task { await lease.release() }
        #expect(await clock.settle { store.callCount(of: .release) == 1 })
        await clock.advance(by: .seconds(1))
        #expect(bare.calls.isEmpty)
        store.reconnect()
        await clock.advance(by: .seconds(3))
        #expect(await release.value == .released)
    }

    @Test func `The last run is read without a write, and with its fault`() async throws {
        let bare = FacetStore(clock: clock.leaseClock)
        let store = FaultyStore(bare)
        let lock = try LockService(store).lock("a")
        #expect(try await lock.lastRun() == nil)
        #expect(bare.calls == ["noteBytes"])
        let refusal = LockError.denied(store: store.label, reason: "no")
        try store.inject(.refusal(refusal), into: .note)
        await #expect(throws: refusal) { try await lock.lastRun() }
    }

    /// `FacetStore` puts each name on a server of its own, so two leases need two calls with one renewal each.
    @Test func `Leases are renewed server by server`() async throws {
        let bare = FacetStore(clock: clock.leaseClock)
        let leases = try await LockService(FaultyStore(bare)).lock(all: ["a", "b"]).acquire()
        await clock.advance(by: .seconds(12))
        #expect(await clock.settle { bare.calls == ["renew 1", "renew 1"] })
        await leases.release()
    }

    @Test func `A request waits for the connection, and is retried during a failover`() async throws {
        let bare = FacetStore(clock: clock.leaseClock)
        let store = FaultyStore(bare)
        let (outages, name) = (LockService(store).outages, try LockName("a"))
        #expect(outages.requestLimit == outages.limit(after: bare.connectWait))
        try store.inject(.refusal(.storeFailed(store: store.label, reason: "no replicas")), into: .status)
        #expect(try await outages.retrying(name, .unlimited) { _ in try await store.status(of: name) }.isIdle)
        #expect(bare.calls == ["awaitConnection", "awaitConnection"])
    }
}
