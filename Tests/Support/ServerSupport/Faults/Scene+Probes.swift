import DistributedLocks
import NetworkSupport
import TestSupport
import Testing

/// What happens when another process with a lock is paused or killed.
extension Scene {
    /// Runs the body with another process that reaches the server directly. Expects a healthy scene afterwards.
    func withProbe(lease: Duration = .seconds(4), _ body: (LeasedProbe) async throws -> Void) async throws {
        let process = try await ProbeProcess(target.url(for: ClientOptions(lease: lease)))
        // A tenth is left for the difference between the server's clock and this one.
        let earliestExpiry = ContinuousClock.now + lease * 0.9
        let request = "\(name) \(lease.milliseconds)"
        try await body(LeasedProbe(process: process, request: request, earliestExpiry: earliestExpiry))
        try await expectHealthy()
    }

    /// The wait for the lock would also outlast the default lease. Kubernetes adds its clock margin to the probe's.
    private func expectShortLease() async throws {
        // A session has no remaining time that a client could read.
        guard other.capabilities.lifetime.expires else { return }
        for holder in try await other.status(of: name).holders {
            #expect(try #require(holder.remaining) < .seconds(20))
        }
    }

    /// Waits for the lock of a probe that was paused or killed, which must keep it until its lease or session ends.
    private func takeOver(from probe: LeasedProbe, holding token: FencingToken) async throws -> Lease {
        try await expectShortLease()
        async let next = lock.acquire(timeout: waitTimeout)
        // The time of the next grant would not show an early end, since a dead waiter can delay that grant.
        try await waitUntil("the earliest end of the lease") {
            let holders = try await other.status(of: name).holders
            // The time is taken after the read, so that a stall of this machine cannot fail the test.
            if ContinuousClock.now >= probe.earliestExpiry { return true }
            try #require(holders.map(\.token) == [token], "the lock has passed on before the lease ended")
            return false
        }
        return try await next
    }

    /// A holder that is paused for longer than its lease does no more work, and can queue again.
    func survivePausedHolder() async throws {
        try await withProbe { probe in
            let process = probe.process
            let token = try await process.work("a", under: probe.request)
            try await process.pause()
            let next = try await takeOver(from: probe, holding: token)
            let start = PeerProcess.now
            #expect(next.fencingToken > token)
            #expect(try #require(process.lastWork("a")) < start)

            process.resume()
            try await process.expect("lost a ")
            #expect(try #require(process.lastWork("a")) < start)
            #expect(try await process.release("a").hasPrefix("alreadyLost"))
            try await process.queue("b", for: probe.request)
            #expect(next.state == .held)
            #expect(await next.release() == .released)
            #expect(try await process.granted("b") > next.fencingToken)
            #expect(try await process.release("b") == "released")
        }
    }

    /// The lock of a killed holder passes on when its lease ends, and so does its place in the queue.
    func surviveKilledHolder() async throws {
        try await withProbe { probe in
            let token = try await probe.process.work("a", under: probe.request)
            try await probe.process.queue("b", for: probe.request)
            try await probe.process.kill()
            let next = try await takeOver(from: probe, holding: token)
            #expect(next.fencingToken > token)
            #expect(await next.release() == .released)
        }
    }
}

/// Another process of a ``Scene``.
struct LeasedProbe {
    let process: ProbeProcess
    /// The arguments with which it asks for the lock of the scene: the name and the lease.
    let request: String
    /// No lease or session of the process can end before this time, since it counts from before the first request for
    /// the lock. A slow machine only delays the end.
    let earliestExpiry: ContinuousClock.Instant
}
