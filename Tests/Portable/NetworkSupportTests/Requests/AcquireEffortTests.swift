import DistributedLocks
import NetworkSupport
import Testing

/// Whether a request that runs out of time is reported as a timeout of its wait.
@Suite struct AcquireEffortTests {
    /// The wait lasts from second 10 to second 20.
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
