import DistributedLocks
import Foundation
import TestSupport
import Testing

@testable import ServerSupport

extension ScaleTests {
    @Suite struct ManyLocksTests {
        /// How many locks are held, and for how long nothing is done with them.
        struct Load: Sendable, CustomTestStringConvertible {
            let count: Int
            let time: Duration

            var testDescription: String { "\(count) locks for \(time)" }
        }

        private static let loads =
            [Load(count: 2_000, time: .seconds(16))] + sized([], soak: [Load(count: 5_000, time: .seconds(120))])
        private static let session = Duration.seconds(80)

        @Test(arguments: loads)
        func `Thousands of locks in one session cost next to nothing while nothing happens to them`(
            _ load: Load
        ) async throws {
            // A server of its own, since its packets are counted.
            try await TestZooKeeperServer.with { server in
                let seconds = Int(Self.session / .seconds(1))
                let url = "zookeeper://\(server.address)/locks?session-timeout=\(seconds)s&timeout=30s"
                let probe = try PeerProcess([ProbeProcess.executable, url])
                try await probe.line("ready")
                let before = ProcessUse(of: probe.pid)
                probe.send("hold \(load.count)")
                try await probe.line("held \(load.count)")
                let inspector = try server.inspector()
                try await waitUntil("all watches") {
                    try await server.number("zk_watch_count") >= load.count
                }
                let began = ContinuousClock.now
                let (start, packets) = (ProcessUse(of: probe.pid), try await server.packetsReceived())
                try await Task.sleep(for: load.time)
                let (end, after) = (ProcessUse(of: probe.pid), try await server.packetsReceived())
                let time = began.duration(to: .now) / .seconds(1)
                let share = (end.processor - start.processor) / time
                print(
                    """
                    \(load.testDescription): \(Double(after - packets) / time) packets per second, \
                    processor \((share * 1_000).rounded() / 10) %, \
                    memory \((start.memory - before.memory) / load.count) bytes for each lock
                    """
                )
                // Proofs and pings of one session, eight and ten of them in a session timeout; and the questions of
                // this test.
                #expect(Double(after - packets) <= time / (Self.session / .seconds(1)) * 18 + 8)
                // Processor time for each lock in a session timeout; the tests are not optimized.
                #expect(Self.session * share / load.count < .milliseconds(2))
                probe.send("check")
                try await probe.line("has \(load.count)")
                #expect(try await inspector.children("/locks").count == load.count)
                probe.send("release")
                try await probe.line("released \(load.count)")
                #expect(try await server.number("zk_ephemerals_count") == 0)
            }
        }
    }
}
