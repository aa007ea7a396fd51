import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// Leases that no process keeps.
@Suite struct DetachedLeaseTests {
    let scene = ServiceScene(detachesLeases: true)
    var store: ScriptedStore { scene.store }

    private func detached(_ ttl: Duration = .seconds(600)) async throws -> DetachedLease {
        try await scene.lock(options: LockOptions(ttl: ttl)).acquire().detach()
    }

    // MARK: The text

    @Test(arguments: [LockMode.exclusive, .shared, .permit(of: 4)])
    func `A lease is read as it was written, whatever bytes its name has`(_ mode: LockMode) throws {
        for name in [
            Array("deploy".utf8), Array("a b/ü:%41\n".utf8), [0, 255, 58], [UInt8](repeating: 0x80, count: 1_024),
        ] {
            let lease = DetachedLease(
                claim: LockClaim(name: try LockName(bytes: name), mode: mode, owner: OwnerID(high: 1, low: .max)),
                fencingToken: FencingToken(rawValue: .max),
                ttl: .milliseconds(1_500)
            )
            #expect(DetachedLease(lease.description) == lease)
            // Files and variables add such characters; the text itself has neither blanks nor line ends.
            for end in ["\r\n", "\n", " ", "\t"] { #expect(DetachedLease(lease.description + end) == lease) }
            #expect(DetachedLease("\u{FEFF}\(lease)") == lease)
            #expect(
                lease.description.utf8.allSatisfy {
                    $0 > 0x20 && $0 < 0x7F && !"'\"\\$`&|;<>*?()[]{}!#~".utf8.contains($0)
                }
            )
        }
    }

    @Test(arguments: [
        "", "deploy", "lease1:", "lease2:00000000000000010000000000000001:1:1000:x:a",
        "lease1:0000000000000001:1:1000:x:a", "lease1:00000000000000010000000000000001:-1:1000:x:a",
        "lease1:00000000000000010000000000000001:1:0:x:a", "lease1:00000000000000010000000000000001:1:1000:y:a",
        "lease1:00000000000000010000000000000001:1:1000:x:", "lease1:00000000000000010000000000000001:1:1000:x:%4",
    ])
    func `A text in another form is no detached lease`(_ text: String) {
        #expect(DetachedLease(text) == nil)
    }

    // MARK: Detaching

    @Test
    func `The store keeps a detached lease for its whole time to live; this process neither renews nor releases it`()
        async throws
    {
        let lease = try await scene.lock(options: LockOptions(ttl: .seconds(600), holdAtMost: .seconds(700))).acquire()
        let detached = try await lease.detach()
        #expect(detached.fencingToken == lease.fencingToken && detached.name == lease.name)
        #expect(store.renewed.all.flatMap(\.self).map(\.ttl) == [.seconds(600)])
        #expect(store.detached.count == 1)
        #expect(lease.state == .released)
        #expect(await lease.release() == .released)
        await scene.advance(to: 2_000)
        await scene.service.close()
        #expect(store.renewed.count == 1)
        #expect(store.released.count == 0)
        #expect(scene.warnings.isEmpty)
    }

    @Test func `A lease whose lock ends with the process cannot be detached, and stays as it is`() async throws {
        let scene = ServiceScene()
        let lease = try await scene.lock().acquire()
        let error = await #expect(throws: LockError.self) { try await lease.detach() }
        #expect(
            error?.description
                == "scripted: does not support leases without a process: use Redis, PostgreSQL or Kubernetes for those"
        )
        #expect(lease.state == .held)
        await lease.release()
    }

    @Test func `A lease that has ended is not detached`() async throws {
        let lease = try await scene.lock().acquire()
        await lease.release()
        await #expect(throws: LockError.released(lease.name)) { try await lease.detach() }
        let lost = try await scene.lock().acquire()
        store.answerRenewals(.refused(.removed))
        await #expect(throws: LockError.lost(lost.name, .removed)) { try await lost.detach() }
        let expired = try await scene.lock().acquire()
        scene.clock.jump(to: .at(40))
        await #expect(throws: LockError.lost(expired.name, .expired)) { try await expired.detach() }
    }

    @Test func `If the store does not confirm a detachment, the lock is given back`() async throws {
        let lease = try await scene.lock().acquire()
        let error = store.unreachable
        store.answerRenewals(.unknown(error))
        let work = Task { try await lease.detach() }
        await scene.clock.advance(by: .seconds(31))
        await #expect(throws: error) { try await work.value }
        #expect(store.renewed.count > 3)
        #expect(store.released.count == 1 && store.detached.count == 0)
    }

    @Test func `A cancelled detachment gives the lock back`() async throws {
        let lease = try await scene.lock().acquire()
        let gate = store.stallRenewals(.confirmed(store.validity(.seconds(30))))
        let work = Task { try await lease.detach() }
        await scene.clock.settle { store.renewed.count == 1 }
        work.cancel()
        gate.open()
        await #expect(throws: CancellationError.self) { try await work.value }
        #expect(store.released.count == 1 && store.detached.count == 0)
    }

    // MARK: Without a process

    @Test func `A detached lease is renewed for its former time to live, or for another one`() async throws {
        let lease = try await detached()
        try await scene.service.renew(lease)
        try await scene.service.renew(lease, ttl: .seconds(5))
        #expect(store.renewed.all.flatMap(\.self).map(\.ttl) == [.seconds(600), .seconds(600), .seconds(5)])
        await #expect(throws: LockError.self) { try await scene.service.renew(lease, ttl: .seconds(9_999)) }
        store.answerRenewals(.refused(.removed))
        await #expect(throws: LockError.lost(lease.name, .ended)) { try await scene.service.renew(lease) }
    }

    @Test func `The second release of a detached lease says that it was no longer held`() async throws {
        let lease = try await detached()
        try await scene.service.release(lease)
        store.onRelease { _ in .notFound }
        await #expect(throws: LockError.lost(lease.name, .ended)) { try await scene.service.release(lease) }
    }

    @Test func `A release is given up after its timeout, and at once if the store denies access`() async throws {
        let (lease, error) = (try await detached(), store.unreachable)
        store.onRelease { _ in throw error }
        let (service, clock, end) = (scene.service, scene.clock, Recorder<LeaseClock.Instant>())
        let work = Task {
            defer { end.add(clock.now) }
            try await service.release(lease)
        }
        await clock.advance(by: .seconds(10))
        await #expect(throws: error) { try await work.value }
        #expect(store.released.count > 3)
        #expect(end.all.allSatisfy { $0 >= .at(5) && $0 < .at(7) })
        let denial = LockError.denied(store: "scripted:", reason: "no")
        store.onRelease { _ in throw denial }
        await #expect(throws: denial) { try await service.release(lease) }
    }

    @Test func `A process that attaches a lease renews it, and releases it`() async throws {
        let detached = try await detached(.seconds(30))
        let lease = try await scene.service.attach(detached)
        #expect(lease.fencingToken == detached.fencingToken && lease.state == .held)
        await scene.advance(to: 100)
        #expect(lease.state == .held)
        #expect(store.renewed.count > 8)
        #expect(await lease.release() == .released)
        #expect(store.released.all == [detached.claim])
    }

    // MARK: On a store

    @Test func `In a memory store, too, a detached lease lasts until its time has passed`() async throws {
        let clock = ManualClock()
        let store = MemoryStore(clock: clock.leaseClock, lifetime: .expiring(.milliseconds(10) ... .seconds(3_600)))
        let (first, second) = (LockService(store), LockService(store))
        let lease = try await first.lock("a", options: LockOptions(ttl: .seconds(60))).acquire().detach()
        clock.jump(to: .at(50))
        #expect(try await second.lock("a").tryAcquire() == nil)
        #expect(try await second.remainingTime(of: lease) <= .seconds(10))
        try await second.renew(lease)
        clock.jump(to: .at(100))
        #expect(try await second.lock("a").tryAcquire() == nil)
        let next = Task { try await first.lock("a").acquire() }
        await clock.settle { clock.nextDeadline != nil }
        clock.jump(to: .at(111))
        #expect(try await next.value.fencingToken > lease.fencingToken)
        await #expect(throws: LockError.lost(lease.name, .ended)) { try await second.remainingTime(of: lease) }
        await #expect(throws: LockError.lost(lease.name, .ended)) { try await second.renew(lease) }
        await #expect(throws: LockError.lost(lease.name, .ended)) { try await second.release(lease) }
    }
}
