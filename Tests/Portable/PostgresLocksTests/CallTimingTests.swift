import DistributedLocks
import Testing

@testable import PostgresLocks

@Suite struct CallTimingTests {
    private func at(_ milliseconds: Int) -> LeaseClock.Instant { .init(offset: .milliseconds(milliseconds)) }

    @Test(arguments: [(0, 60), (20, 70), (90, 100)])
    func `Progress moves a deadline forward, but not beyond its limit`(progress: Int, expected: Int) {
        let deadline = CallDeadline.moving(at(60), timeout: .milliseconds(50), latest: at(100))
        #expect(deadline.instant(lastProgress: at(progress)) == at(expected))
    }

    @Test(arguments: [(80, 10), (800, 20)])
    func `A batch waits briefly, and only for calls that are missing`(trip: Int, pause: Int) {
        var gathering = Gathering()
        gathering.expect(3, afterTrip: .milliseconds(trip), at: at(0))
        #expect(gathering.pauseEnd(queued: 2, at: at(1)) == at(pause))
        #expect(gathering.pauseEnd(queued: 3, at: at(1)) == nil)
        #expect(gathering.pauseEnd(queued: 2, at: at(pause)) == nil)
    }

    @Test func `One slow answer does not make a near server distant`() {
        var gathering = Gathering()
        gathering.expect(3, afterTrip: .milliseconds(1), at: at(0))
        gathering.expect(3, afterTrip: .seconds(1), at: at(0))
        #expect(gathering.pauseEnd(queued: 1, at: at(0)) == nil)
    }
}
