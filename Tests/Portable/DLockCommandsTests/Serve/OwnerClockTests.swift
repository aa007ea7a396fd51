import DistributedLocks
import Testing

@testable import DLockCommands

/// The owner is the process for which `dlock serve` holds locks. It gets lease deadlines on its own clock, so
/// `OwnerClock` must translate instants to that clock, and never to a later time than the true one.
///
/// In `report(seconds, at:)` the owner's clock showed `seconds`, and the report arrived at the local instant `at`.
/// Delay makes the offset between the two look smaller, so the largest offset is the best estimate.
struct OwnerClockTests {
    private func at(_ seconds: Int) -> LeaseClock.Instant { LeaseClock.Instant(offset: .seconds(seconds)) }

    @Test func `The owner's clock follows the report with the least delay`() {
        var clock = OwnerClock()
        // The offsets are 96 and 100, so the first report was 4 s longer on its way.
        clock.report(100, at: at(4))
        #expect(clock.seconds(at: at(30)) == 126)
        clock.report(105, at: at(5))
        #expect(clock.seconds(at: at(30)) == 130)
    }

    /// The second report is 50 s late, so the first offset of 100 stays. The owner's clock may run 0.1 % slow, which
    /// takes 1 s off after 1,000 s: 1,030 + 99.
    @Test func `A delayed clock report costs at most the drift since the last one`() {
        var clock = OwnerClock()
        clock.report(100, at: at(0))
        clock.report(1_050, at: at(1_000))
        #expect(clock.seconds(at: at(1_030)) == 1_129)
    }
}
