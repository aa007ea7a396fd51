import Testing

@testable import NetworkSupport

/// An address that leads to a replica is retried, since it may be a load balancer.
@Suite struct ReplicaRetryTests {
    private let primary = "10.0.0.1"
    private let replica = "10.0.0.2"

    @Test func `A primary that drops a handshake is retried before the replica`() {
        var script = PlanScript.opening(primary, replica)
        _ = script.open(1)
        #expect(script.fail(1) == ["open 2 \(replica)"])
        #expect(script.findReplica(2) == ["open 3 \(primary)"])
    }

    @Test func `The primary is also retried first if the replica was tried before it`() {
        var script = PlanScript.opening(replica, primary)
        #expect(script.findReplica(1) == ["open 2 \(primary)"])
        _ = script.open(2)
        #expect(script.fail(2) == ["open 3 \(primary)"])
    }

    @Test func `A host that drops every handshake is retried once, and the replica keeps its 16 retries`() {
        var script = PlanScript.opening(replica, primary)
        _ = script.findReplica(1)
        _ = script.open(2)
        #expect(script.fail(2) == ["open 3 \(primary)"])
        _ = script.open(3)
        var effects = script.fail(3)
        for attempt in 4..<20 {
            #expect(effects == ["open \(attempt) \(replica)"])
            effects = script.findReplica(attempt)
        }
        #expect(effects.first?.hasPrefix("round failed") == true)
    }

    @Test(arguments: [(249, true), (250, false)])
    func `A connection that fails to open is retried only if it failed quickly`(_ time: Int, _ isRetried: Bool) {
        var script = PlanScript.opening(replica, primary)
        _ = script.findReplica(1)
        _ = script.wait(time)
        #expect(script.fail(2) == ["open 3 \(isRetried ? primary : replica)"])
    }

    @Test func `A denied login is not retried`() {
        var script = PlanScript.opening(replica, primary)
        _ = script.findReplica(1)
        _ = script.open(2)
        #expect(script.fail(2, .denied) == ["open 3 \(replica)"])
    }

    @Test func `Without a replica, a dropped handshake ends the round`() {
        var script = PlanScript.opening(primary)
        _ = script.open(1)
        #expect(script.fail(1).first?.hasPrefix("round failed") == true)
    }
}
