import DistributedLocks
import NetworkSupport
import TestSupport
import Testing

/// What happens when another process with a lock is paused or killed.
extension Scene {
    /// Runs the body with another process that reaches the server directly. Expects a healthy scene afterwards.
    func withProbe(lease: Duration = .seconds(4), _ body: (LeasedProbe) async throws -> Void) async throws {
        let process = try await ProbeProcess(target.url(for: ClientOptions(lease: lease)))
        try await body(LeasedProbe(process: process, request: "\(name) \(lease.milliseconds)"))
        try await expectHealthy()
    }

    /// The wait for the lock would also outlast the default lease. Kubernetes adds its clock margin to the probe's.
    private func expectShortLease() async throws {
        let remaining = try await other.status(of: name).holders.compactMap(\.remaining)
        #expect(remaining.allSatisfy { $0 < .seconds(20) })
    }

    /// A holder that is paused for longer than its lease does no more work, and can queue again.
    func survivePausedHolder() async throws {
        try await withProbe { probe in
            let process = probe.process
            let token = try await process.work("a", under: probe.request)
            try await process.pause()
            try await expectShortLease()
            let next = try await lock.acquire(timeout: waitTimeout)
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
            try await expectShortLease()
            let next = try await lock.acquire(timeout: waitTimeout)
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
}
