import DistributedLocks
import Testing

@testable import NetworkSupport
@testable import PostgresLocks

/// Timing rules for calls that queue in the PostgreSQL client. A call does not time out while the server answers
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

    @Test func `After a hand-over, only requests that queue for that lock wait for its release`() throws {
        let (name, otherName) = (try LockName("a"), try LockName("b"))
        func delayEnd(of requests: Request..., at time: Int = 0) -> LeaseClock.Instant? {
            var batchingDelay = BatchingDelay()
            batchingDelay.expect(0, afterTrip: .milliseconds(2), at: at(0))
            batchingDelay.expectRelease(of: name, afterTrip: .milliseconds(2), at: at(0))
            for request in requests { batchingDelay.add(request) }
            return batchingDelay.delayEnd(queued: requests.count, at: at(time))
        }
        func acquire(_ name: LockName, _ mode: LockMode = .exclusive, mayWait: Bool = true) -> Request {
            let claim = LockClaim(name: name, mode: mode, owner: OwnerID(high: 1, low: 2))
            let request = LockRequest(claim: claim, holder: Holder(), ttl: .seconds(30), waitLimit: .unlimited)
            return Request(acquire: Claimant(request, nonce: 1), mayWait: mayWait, sent: at(0))
        }
        #expect(delayEnd(of: acquire(name), acquire(name)) == at(2))
        #expect(delayEnd(of: acquire(name), at: 2) == nil)
        #expect(delayEnd(of: acquire(name), Request(.release, name)) == nil)
        #expect(delayEnd(of: Request(.renew), acquire(name)) == nil)
        #expect(delayEnd(of: acquire(otherName)) == nil)
        #expect(delayEnd(of: acquire(name, .shared)) == nil)
        #expect(delayEnd(of: acquire(name, mayWait: false)) == nil)
    }

    @Test func `One slow answer from a near server causes no batching delay`() {
        var batchingDelay = BatchingDelay()
        batchingDelay.expect(3, afterTrip: .milliseconds(1), at: at(0))
        batchingDelay.expect(3, afterTrip: .seconds(1), at: at(0))
        #expect(batchingDelay.delayEnd(queued: 1, at: at(0)) == nil)
    }
}
