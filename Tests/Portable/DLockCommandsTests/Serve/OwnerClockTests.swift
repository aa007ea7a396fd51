import DistributedLocks
import Testing

@testable import DLockCommands

struct OwnerClockTests {
    private func at(_ seconds: Int) -> LeaseClock.Instant { LeaseClock.Instant(offset: .seconds(seconds)) }

    @Test func `The owner's clock follows the report with the least delay`() {
        var clock = OwnerClock()
        clock.report(100, at: at(4))
        #expect(clock.seconds(at: at(30)) == 126)
        clock.report(105, at: at(5))
        #expect(clock.seconds(at: at(30)) == 130)
    }

    @Test func `A delayed clock report costs at most the drift since the last one`() {
        var clock = OwnerClock()
        clock.report(100, at: at(0))
        clock.report(1_050, at: at(1_000))
        #expect(clock.seconds(at: at(1_030)) == 1_129)
    }
}
