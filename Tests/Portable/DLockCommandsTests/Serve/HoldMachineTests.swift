import DistributedLocks
import Testing

@testable import DLockCommands

struct HoldMachineTests {
    private func at(_ seconds: Int) -> LeaseClock.Instant { LeaseClock.Instant(offset: .seconds(seconds)) }

    private var owner: OwnerClock {
        var clock = OwnerClock()
        clock.report(100, at: at(0))
        return clock
    }

    @Test func `A lock that is lost before its owner hears of the grant is refused, and never reported as held`() {
        var machine = HoldMachine(holdAtMost: nil, at: at(0))
        #expect(machine.update(state: .lost(.removed), validUntil: nil, owner: owner, at: at(0)) == .refuse(.removed))
        #expect(machine.update(state: .held, validUntil: at(30), owner: owner, at: at(1)) == nil)
        #expect(machine.nextUpdate == nil)
    }

    @Test func `A grant is refused if hold-at-most has passed before it can be reported`() {
        var machine = HoldMachine(holdAtMost: .seconds(10), at: at(0))
        #expect(machine.update(state: .held, validUntil: at(30), owner: owner, at: at(10)) == .refuse(.heldTooLong))
    }
}
