import DistributedLocks
import Testing

@testable import DLockCommands

@Suite struct LossPlanTests {
    private var plan = LossPlan(start: .init(offset: .zero), holdLimit: nil)

    private func at(_ seconds: Double) -> LeaseClock.Instant {
        .init(offset: .milliseconds(Int((seconds * 1_000).rounded())))
    }

    @Test mutating func `No order is planned while the lease is held`() {
        plan.leaseChanged(to: .held, at: at(1))
        #expect(plan.nextWake == nil)
        #expect(plan.orders(at: at(1_000)) == [])
    }

    @Test mutating func `An unconfirmed lease brings TERM in time, and KILL before its end`() {
        plan.leaseChanged(to: .unconfirmed(until: at(30)), at: at(10))
        #expect(plan.orders(at: at(24.9)) == [])
        #expect(plan.nextWake == at(25))
        #expect(plan.orders(at: at(25)) == [.terminate])
        #expect(plan.orders(at: at(29.8)) == [])
        #expect(plan.nextWake == at(29.9))
        #expect(plan.orders(at: at(29.9)) == [.kill])
        #expect(plan.nextWake == nil)
        #expect(plan.orders(at: at(99)) == [])
        #expect(plan.hasOrdered)
    }

    @Test(arguments: [(20, 39.9), (30, 29.9), (31, 55), (1, 55), (0, 55)])
    func `An explicit kill-after moves TERM earlier if it fits, and never KILL`(killAfter: Int, term: Double) {
        var plan = LossPlan(start: at(0), holdLimit: at(60), killAfter: .seconds(killAfter))
        #expect(plan.deadlines(validUntil: nil, at: at(0)) == LossPlan.Deadlines(terminate: at(term), kill: at(59.9)))
        plan.leaseChanged(to: .unconfirmed(until: at(70)), at: at(1))
        #expect(plan.nextWake == at(term))
        #expect(plan.orders(at: at(term)) == [.terminate])
        #expect(plan.nextWake == at(59.9))
    }

    @Test mutating func `A state that is reported again changes nothing`() {
        plan.leaseChanged(to: .unconfirmed(until: at(9)), at: at(0))
        plan.leaseChanged(to: .unconfirmed(until: at(9)), at: at(5))
        #expect(plan.nextWake == at(6))
    }

    @Test mutating func `A renewal in time takes the orders back`() {
        plan.leaseChanged(to: .unconfirmed(until: at(30)), at: at(10))
        plan.leaseChanged(to: .held, at: at(12))
        #expect(plan.nextWake == nil)
        #expect(plan.orders(at: at(60)) == [])
        #expect(!plan.hasOrdered)
    }

    @Test mutating func `A short lease leaves a third of what remains`() {
        plan.leaseChanged(to: .unconfirmed(until: at(0.9)), at: at(0.3))
        #expect(plan.nextWake == at(0.7))
        #expect(plan.orders(at: at(0.7)) == [.terminate])
        #expect(plan.nextWake == at(0.84))
    }

    @Test mutating func `A lost lease brings TERM at once, and KILL a second later`() {
        plan.leaseChanged(to: .lost(.revoked), at: at(5))
        #expect(plan.orders(at: at(5)) == [.terminate])
        #expect(plan.orders(at: at(5.9)) == [])
        #expect(plan.orders(at: at(6)) == [.kill])
    }

    @Test mutating func `A lease that is lost while unconfirmed gets no more time`() {
        plan.leaseChanged(to: .unconfirmed(until: at(30)), at: at(10))
        _ = plan.orders(at: at(25))
        plan.leaseChanged(to: .lost(.expired), at: at(29.5))
        #expect(plan.orders(at: at(29.9)) == [.kill])
    }

    @Test mutating func `A late timer gives both orders at once`() {
        plan.leaseChanged(to: .unconfirmed(until: at(30)), at: at(10))
        #expect(plan.orders(at: at(40)) == [.terminate, .kill])
    }

    @Test func `holdAtMost is planned from the start, and survives a recovered renewal`() {
        var plan = LossPlan(start: at(0), holdLimit: at(60))
        #expect(plan.nextWake == at(55))
        plan.leaseChanged(to: .unconfirmed(until: at(30)), at: at(10))
        #expect(plan.nextWake == at(25))
        plan.leaseChanged(to: .held, at: at(11))
        #expect(plan.nextWake == at(55))
        #expect(plan.orders(at: at(55)) == [.terminate])
        #expect(plan.orders(at: at(59.9)) == [.kill])
    }

    @Test func `The earlier of two ends counts`() {
        var plan = LossPlan(start: at(0), holdLimit: at(20))
        plan.leaseChanged(to: .unconfirmed(until: at(30)), at: at(10))
        #expect(plan.nextWake == at(15))
    }
}
