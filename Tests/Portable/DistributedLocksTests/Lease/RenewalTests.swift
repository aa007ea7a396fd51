import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// How leases are kept, and how they are lost, through the service.
@Suite struct RenewalTests {
    let scene = ServiceScene()
    var store: ScriptedStore { scene.store }
    var clock: ManualClock { scene.clock }

    @Test func `All leases that are due are renewed in one exchange, with one timer`() async throws {
        var leases: [Lease] = []
        for number in 0..<100 { leases.append(try await scene.lock("n\(number)").acquire()) }
        await clock.settle { clock.sleeperCount == 1 }
        #expect(clock.sleeperCount == 1)
        clock.jump(to: .at(10))
        #expect(await clock.settle { store.renewed.all.joined().count == 100 })
        #expect(store.renewed.count == 1)
        #expect(Set(store.renewed.all.joined().map(\.claim.name)).count == 100)
        #expect(leases.allSatisfy { $0.state == .held })
        await scene.advance(to: 100)
        #expect(leases.allSatisfy { $0.state == .held })
        for lease in leases { #expect(await lease.release() == .released) }
        await scene.advance(to: 200)
        #expect(await clock.settle { clock.sleeperCount == 0 }, "nothing runs when nothing is held")
    }

    @Test func `Ten thousand leases cost one sleeper, and few exchanges`() async throws {
        var leases: [Lease] = []
        for number in 0..<10_000 { leases.append(try await scene.lock("n\(number)").acquire()) }
        #expect(await clock.settle { clock.sleeperCount == 1 })
        // Timers that are overdue when the sweep sets them would fire beside it.
        clock.jump(to: .at(1))
        let timers = scene.service.keeper.timers
        for _ in 0..<50 where timers.entryCount < 10_000 { await clock.settle { timers.entryCount >= 10_000 } }
        #expect(await clock.settle { clock.sleeperCount == 1 })
        clock.jump(to: .at(10))
        for _ in 0..<50 where store.renewed.count == 0 { await clock.settle { store.renewed.count > 0 } }
        #expect(store.renewed.all.map(\.count) == [10_000])
        #expect(clock.sleeperCount <= 1)
        #expect(leases.allSatisfy { $0.state == .held })
    }

    @Test func `A refused renewal loses the lease at once, without a release`() async throws {
        store.answerRenewals(.refused(.removed))
        let lease = try await scene.lock().acquire()
        await scene.advance(to: 10)
        #expect(await clock.settle { lease.state == .lost(.removed) })
        #expect(await lease.release() == .alreadyLost(.removed))
        #expect(throws: LockError.lost(lease.name, .removed)) { try lease.checkHeld() }
        #expect(lease.remaining == .zero)
        #expect(store.released.count == 0)
        await scene.service.drain()
    }

    @Test func `A lease is unconfirmed while renewals fail, and held again after a success`() async throws {
        store.answerRenewals(.unknown(store.unreachable))
        let lease = try await scene.lock().acquire()
        #expect(lease.state == .held)
        await scene.advance(to: 10)
        #expect(await clock.settle { lease.state.isUnconfirmed })
        #expect(lease.state == .unconfirmed(until: .at(29.698)))
        #expect(lease.remaining == .milliseconds(19_698))
        try lease.checkHeld()
        store.onRenew { requests in requests.map { [store] in .confirmed(store.validity($0.ttl)) } }
        await scene.advance(to: 12)
        #expect(await clock.settle { lease.state == .held })
        #expect(lease.validUntil.map { $0 > .at(38) } == true)
    }

    @Test func `A lease without an answer is unconfirmed after an interval, then lost on time`() async throws {
        let gate = store.stallRenewals(.confirmed(.until(.at(1_000))))
        let lease = try await scene.lock().acquire()
        await scene.advance(to: 18)
        #expect(lease.state == .held)
        await scene.advance(to: 20)
        #expect(lease.state == .unconfirmed(until: .at(29.698)))
        #expect(store.renewed.count >= 2, "a stalled exchange is not waited for")
        clock.jump(to: .at(29.697))
        #expect(lease.state == .unconfirmed(until: .at(29.698)))
        clock.jump(to: .at(29.698))
        #expect(lease.state == .lost(.expired), "by the clock, whatever the timers do")
        #expect(await clock.settle { store.released.count == 1 })
        gate.open()
        await scene.advance(to: 40)
        #expect(lease.state == .lost(.expired), "late answers do not bring it back")
        #expect(store.released.count == 1)
    }

    @Test func `A renewal that is answered in time after a stall keeps the lease`() async throws {
        let gate = store.stallRenewals(.confirmed(.until(.at(45))))
        let lease = try await scene.lock().acquire()
        await scene.advance(to: 25)
        #expect(lease.state.isUnconfirmed)
        gate.open()
        #expect(await clock.settle { lease.state == .held })
    }

    @Test func `Each renewal of a batch gets its own answer`() async throws {
        let error = store.unreachable
        store.onRenew { requests in
            requests.map { request in
                switch request.claim.name.text {
                case "good": .confirmed(.until(.at(100)))
                case "bad": .refused(.removed)
                default: .unknown(error)
                }
            }
        }
        let good = try await scene.lock("good").acquire()
        let bad = try await scene.lock("bad").acquire()
        let unsure = try await scene.lock("unsure").acquire()
        clock.jump(to: .at(10))
        #expect(await clock.settle { bad.state == .lost(.removed) && unsure.state.isUnconfirmed })
        #expect(good.state == .held)
    }

    @Test func `A loss that the store reports ends a held lease`() async throws {
        let signal = store.signalLosses()
        let lease = try await scene.lock().acquire()
        signal.raise(.revoked)
        signal.raise(.sessionEnded)
        #expect(lease.state == .lost(.revoked))
        #expect(await lease.release() == .alreadyLost(.revoked))
        #expect(store.released.count == 0)
    }

    @Test func `No body begins after a loss that the store reports before the lease is handed out`() async throws {
        let signal = store.signalLosses()
        signal.raise(.sessionEnded)
        let lock = try scene.lock()
        await #expect(throws: LockError.lost(lock.name, .sessionEnded)) {
            try await lock.withLock { _ in Issue.record("the body ran without the lock") }
        }
    }

    @Test func `A grant that arrives after its own deadline is not a lease`() async throws {
        store.onAcquire { [store, clock] request in
            let grant = store.grant(request)
            clock.jump(to: .at(29.698))
            return .granted(grant)
        }
        await #expect(throws: LockError.self) { try await scene.lock().acquire() }
        #expect(store.released.all == store.acquired.all.map(\.claim))
    }

    @Test func `Leases that do not expire are never renewed, and need no timer`() async throws {
        let scene = ServiceScene(lifetime: .process)
        let lease = try await scene.lock().acquire()
        await scene.advance(to: 100_000)
        #expect(lease.state == .held)
        #expect(lease.remaining == nil)
        #expect(lease.validUntil == nil)
        #expect(scene.store.renewed.count == 0)
        #expect(scene.clock.sleeperCount == 0)
    }

    @Test func `The lease's own ttl is requested, and decides the pace`() async throws {
        let lease = try await scene.lock(options: LockOptions(ttl: .seconds(3))).acquire()
        #expect(lease.validUntil == .at(2.968))
        await scene.advance(to: 1)
        #expect(await clock.settle { store.renewed.count == 1 })
        #expect(store.renewed.all.first?.first?.ttl == .seconds(3))
    }

    @Test func `The states begin with the present one and end with the loss`() async throws {
        store.answerRenewals(.unknown(store.unreachable))
        let lease = try await scene.lock().acquire()
        var iterator = lease.states.makeAsyncIterator()
        #expect(await iterator.next() == .held)
        await scene.advance(to: 10)
        #expect(await iterator.next()?.isUnconfirmed == true)
        await scene.advance(to: 31)
        #expect(await iterator.next() == .lost(.expired))
        #expect(await iterator.next() == nil)
        var late = lease.states.makeAsyncIterator()
        #expect(await late.next() == .lost(.expired))
        #expect(await late.next() == nil)
    }

    @Test func `A reader that is slow sees the latest state only`() async throws {
        let lease = try await scene.lock().acquire()
        var iterator = lease.states.makeAsyncIterator()
        await lease.release()
        #expect(await iterator.next() == .released)
        #expect(await iterator.next() == nil)
    }
}
