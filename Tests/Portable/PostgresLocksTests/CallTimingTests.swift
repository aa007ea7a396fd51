import DistributedLocks
import Testing

@testable import PostgresLocks

/// Two timing rules for calls that queue in the PostgreSQL client. A call does not time out while the server answers
/// the calls ahead of it, up to a limit. And a batch for a distant server waits for the calls that are expected to join
/// it, for an eighth of a round trip and at most 20 ms. All times are in milliseconds.
@Suite struct CallTimingTests {
    private func at(_ milliseconds: Int) -> LeaseClock.Instant { .init(offset: .milliseconds(milliseconds)) }

    @Test(arguments: [(0, 60), (20, 70), (90, 100)])
    func `The server's progress extends a call's deadline, up to its limit`(progress: Int, expected: Int) {
        let deadline = CallDeadline.moving(at(60), timeout: .milliseconds(50), latest: at(100))
        #expect(deadline.instant(lastProgress: at(progress)) == at(expected))
    }

    @Test(arguments: [(80, 10), (800, 20)])
    func `A batch is delayed briefly, and only while expected calls are missing`(trip: Int, delay: Int) {
        var batchingDelay = BatchingDelay()
        batchingDelay.expect(3, afterTrip: .milliseconds(trip), at: at(0))
        #expect(batchingDelay.delayEnd(queued: 2, at: at(1)) == at(delay))
        #expect(batchingDelay.delayEnd(queued: 3, at: at(1)) == nil)
        #expect(batchingDelay.delayEnd(queued: 2, at: at(delay)) == nil)
    }

    @Test func `One slow answer from a near server causes no batching delay`() {
        var batchingDelay = BatchingDelay()
        batchingDelay.expect(3, afterTrip: .milliseconds(1), at: at(0))
        batchingDelay.expect(3, afterTrip: .seconds(1), at: at(0))
        #expect(batchingDelay.delayEnd(queued: 1, at: at(0)) == nil)
    }
}
