import DistributedLocks
import Testing

@testable import DLockCommands

struct OwnerClockTests {
    private func at(_ seconds: Int) -> LeaseClock.Instant { LeaseClock.Instant(offset: .seconds(seconds)) }

    @Test func `The report with the least delay counts`() {
        var clock = OwnerClock()
        clock.report(100, at: at(4))
        #expect(clock.seconds(at: at(30)) == 126)
        clock.report(105, at: at(5))
        clock.report(106, at: at(20))
        #expect(clock.seconds(at: at(30)) == 130)
    }

    @Test func `A clock that has missed a suspension is followed`() {
        var clock = OwnerClock()
        clock.report(100, at: at(0))
        clock.report(101, at: at(3_600))
        #expect(clock.seconds(at: at(3_630)) == 131)
    }
}
