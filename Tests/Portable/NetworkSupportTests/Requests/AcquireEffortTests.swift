import DistributedLocks
import NetworkSupport
import Testing

/// A wait for a lock can end while its last request has no reply yet. That is reported as a timeout of the wait only if
/// the server still answers, and something other than the network has held the request up. Otherwise `timeout` returns
/// `nil`. `requests` is the number of claims that the client is acquiring or releasing.
@Suite struct AcquireEffortTests {
    /// The wait lasts from second 10 to second 20, so at `now` = 19 it cannot have timed out. `answer` is the second of
    /// the server's last reply, which must be at or after the end of the wait. In a burst of 256 or more requests,
    /// which queue in the client, any reply since the start counts.
    @Test(
        arguments: [
            (21, 20, 1, true), (21, 19, 1, false), (21, 10, 5_000, true), (21, 9, 5_000, false),
            (21, nil, 5_000, false),
            (19, 19, 5_000, false),
        ] as [(Int, Int?, Int, Bool)]
    )
    func `An overdue request is a timeout only while the server answers`(
        now: Int,
        answer: Int?,
        requests: Int,
        isTimeout: Bool
    ) throws {
        func at(_ second: Int) -> LeaseClock.Instant { .init(offset: .seconds(second)) }
        let effort = AcquireEffort(.until(at(20)), now: at(10), requestTimeout: .seconds(5))
        let error = effort.timeout(
            of: try LockName("a"),
            Contention(),
            wasBlocked: true,
            at: at(now),
            lastAnswer: answer.map(at),
            requests: requests
        )
        #expect((error != nil) == isTimeout)
    }

    @Test(arguments: [1, 2])
    func `A request that saw no other claim reports a timeout only if its client has other requests`(requests: Int)
        throws
    {
        let end = LeaseClock.Instant(offset: .seconds(20))
        let effort = AcquireEffort(.until(end), now: .init(offset: .zero), requestTimeout: .seconds(5))
        let name = try LockName("a")
        let error = effort.timeout(
            of: name,
            Contention(),
            wasBlocked: false,
            at: end,
            lastAnswer: end,
            requests: requests
        )
        #expect((error != nil) == (requests > 1))
    }
}
