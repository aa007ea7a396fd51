import DistributedLocks
import Foundation
import NetworkSupport
import TestSupport
import Testing

@testable import ServerSupport

/// A holder on one CPU, whose thread pools and log stand still until the test ends that; see `StarvedProbe`.
@Suite(.timeLimit(.minutes(10))) struct StarvedClientTests {
    private func startProbe(_ url: String, lease: Duration) async throws -> PeerProcess {
        let pinning = ["taskset", "--cpu-list", try allowedCPU()]
        let probe = try PeerProcess(pinning + [ProbeProcess.executable, url, "starved", "\(lease.milliseconds)"])
        try await probe.line("ready")
        return probe
    }

    private func allowedCPU() throws -> String {
        let status = String(decoding: Descriptors.contents("/proc/self/status"), as: UTF8.self)
        return String(try #require(status.firstMatch(of: /Cpus_allowed_list:\s*(\d+)/)).1)
    }

    @Test(arguments: Scenario.starvedClient.stores)
    func `A starved client keeps its lock and its place in a queue, also through an outage`(_ store: TestedStore)
        async throws
    {
        try await store.withScene { try await starveThroughOutage(in: $0) }
    }

    private func starveThroughOutage(in scene: some Scene) async throws {
        let lease = Duration.seconds(12)
        let client = ClientOptions(hosts: "127.0.0.1:\(scene.proxy.port)", lease: lease)
        let probe = try await startProbe(scene.target.url(for: client), lease: lease)
        let obstacle = try await scene.other.lock("b").acquire()
        probe.send("wait b")
        try await probe.line("queued")
        probe.send("hold \(scene.name)")
        let token = try #require(UInt64(try await probe.line("working")))
        let rival = try await scene.otherLock.queue(timeout: .seconds(300))

        scene.network.beginOutage()
        try await probe.line("log blocked")
        try scene.network.accept()
        try await Task.sleep(for: lease + .seconds(4))
        let holders = try await scene.other.claims(on: LockName(scene.name)).holders
        #expect(holders.map(\.token?.rawValue) == [token])
        #expect(try await scene.other.claims(on: LockName("b")).waiters.count == 1)
        try #require(!probe.output.contains("cancelled"), "\(probe.output)")

        probe.send("finish")
        try await probe.line("finished")
        #expect(await obstacle.release() == .released)
        try await probe.line("granted")
        let next = try await rival.value
        #expect(next.fencingToken.rawValue > token)
        try await scene.finish(next)
    }

    @Test(arguments: Scenario.starvedClient.stores)
    func `The deadline cancels a body although the event loop stands still too`(_ store: TestedStore) async throws {
        let lease = Duration.seconds(4)
        try await store.withURL(ClientOptions(lease: lease)) { url in
            let probe = try await startProbe(url, lease: lease)
            probe.send("freeze a")
            try await probe.line("log blocked")
            #expect(try await probe.line("cancelled") == "\(LossReason.expired)")
        }
    }

    @Test(arguments: TestedStore.allCases)
    func `The hold limit cancels a body although the event loop stands still too`(_ store: TestedStore) async throws {
        try await store.withURL(.patient) { url in
            let probe = try await startProbe(url, lease: .seconds(40))
            probe.send("freeze a 3000")
            #expect(try await probe.line("cancelled") == "\(LossReason.heldTooLong)")
        }
    }
}
