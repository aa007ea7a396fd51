import NetworkSupport
import Testing

/// A connection plan tries a store's servers in rounds. A server whose handshake is slow gives way to the next one. If
/// all others then fail, one slow server is retried, or it would lose to the same broken server in every round. It may
/// also be frozen and delay a failover, so after a failed retry it gets none for 20 timeouts of 2 s.
///
/// `PlanScript` reports events to the plan, and returns its orders for numbered attempts: "open" a connection, "greet"
/// (start the handshake), or "drop". Its `greet` reports a finished handshake, and `wake` advances to the next timer.
/// Times are in milliseconds.
@Suite struct SlowServerTests {
    /// A plan whose first two servers were too slow and gave way, and whose third is in its handshake.
    private func handshakingWithLastServer() -> PlanScript {
        var script = PlanScript.opening("10.0.0.1", "10.0.0.2", "10.0.0.3", greetsOneByOne: true)
        #expect(script.open(1) == ["greet 1"])
        #expect(script.wake() == ["open 2 10.0.0.2"])
        #expect(script.open(2) == ["drop 1", "greet 2"])
        #expect(script.wake() == ["open 3 10.0.0.3"])
        #expect(script.open(3) == ["drop 2", "greet 3"])
        return script
    }

    /// Advances a later round to the handshake with the third server. `first` is the number of its first attempt.
    private func reachLastServer(inRound round: Int, from first: Int, _ script: inout PlanScript) {
        _ = script.wake()
        #expect(script.resolve("a", round: round, "10.0.0.1", "10.0.0.2", "10.0.0.3") == ["open \(first) 10.0.0.1"])
        _ = script.open(first)
        #expect(script.wake() == ["open \(first + 1) 10.0.0.2"])
        _ = script.open(first + 1)
        #expect(script.wake() == ["open \(first + 2) 10.0.0.3"])
        _ = script.open(first + 2)
    }

    /// Returns what follows when the last server fails.
    private func failRound(_ round: Int, from first: Int, _ script: inout PlanScript) -> [String] {
        reachLastServer(inRound: round, from: first, &script)
        return script.fail(first + 2)
    }

    @Test func `A slow server is retried when all others have failed, and does not give way again`() {
        var script = handshakingWithLastServer()
        #expect(script.wait(1_000).isEmpty)
        #expect(script.fail(3) == ["open 4 10.0.0.1"])
        #expect(script.open(4) == ["greet 4"])
        #expect(script.wait(1_000).isEmpty)
        #expect(script.nextWake == nil)
        #expect(script.greet(4).isEmpty)
    }

    @Test func `The round fails after one retry, with the reason of the server that answered`() {
        var script = handshakingWithLastServer()
        #expect(script.fail(3) == ["open 4 10.0.0.1"])
        #expect(script.fail(4, .passing, "silent") == ["round failed: a:1 (10.0.0.3): gone"])
    }

    @Test func `Slow servers take turns, keep their order, and are not retried again for 20 timeouts`() {
        let noRetry = ["round failed: a:1 (10.0.0.3): gone"]
        var script = handshakingWithLastServer()
        #expect(script.fail(3) == ["open 4 10.0.0.1"])
        _ = script.fail(4)
        #expect(failRound(2, from: 5, &script) == ["open 8 10.0.0.2"])
        _ = script.fail(8)
        script.now = 38_000
        #expect(failRound(3, from: 9, &script) == noRetry)
        script.now = 41_000
        #expect(failRound(4, from: 12, &script) == noRetry)
        #expect(failRound(5, from: 15, &script) == ["open 18 10.0.0.1"])
    }

    @Test func `A new outage forgets the failed retries`() {
        var script = handshakingWithLastServer()
        _ = script.fail(3)
        _ = script.fail(4)
        reachLastServer(inRound: 2, from: 5, &script)
        _ = script.greet(7)
        _ = script.fail(7)
        #expect(failRound(3, from: 8, &script) == ["open 11 10.0.0.1"])
    }

    @Test func `A server that was not tried yet comes before a slow one`() {
        var script = PlanScript.opening("10.0.0.1", "10.0.0.2", "10.0.0.3", greetsOneByOne: true)
        _ = script.open(1)
        _ = script.wake()
        #expect(script.open(2) == ["drop 1", "greet 2"])
        #expect(script.fail(2) == ["open 3 10.0.0.3"])
    }
}
