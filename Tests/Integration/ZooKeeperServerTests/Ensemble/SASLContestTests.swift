import TestSupport
import Testing

@testable import ServerSupport

extension EnsembleTests {
    /// An ensemble with stock settings that requires SASL.
    @Suite struct SASLContestTests {
        @Test func `dlock and kazoo exclude each other through the failure of the leader`() async throws {
            var options = TestZooKeeperServer.Options.stock
            options.saslUsers = ["app": "s3cret"]
            options.settings["sessionRequireClientSASLAuth"] = "true"
            try await TestEnsemble.with(options) { ensemble in
                let query = "auth=sasl&acl=creator&recipe=kazoo&session-timeout=40s&timeout=20s"
                var tool = CommandLineTool(store: "zookeeper://app@\(ensemble.addresses)/locks?\(query)")
                tool.environment["DLOCK_ZOOKEEPER_PASSWORD"] = "s3cret"
                let log = try ContestLog()
                let words = ["contend", "--sasl", "app:s3cret", "--session", "40", ensemble.addresses, "/locks/job"]
                let kazoo = try PeerProcess(PeerProcess.python("kazoolock.py") + words + ["600", log.path])
                try await PeerProcess.begin([kazoo])

                try await takeTurns(tool, log)
                try await hold(tool, log) {
                    try await tool.waitUntil("job", waiters: 1)
                    try await ensemble.leader().kill()
                    _ = try await ensemble.followers()
                }
                try await takeTurns(tool, log)

                log.end()
                try await kazoo.finished()
                #expect(log.overlaps == [] && log.disorder == [])
            }
        }

        /// Lets the lock go from kazoo to `dlock` a few times.
        private func takeTurns(_ tool: CommandLineTool, _ log: ContestLog) async throws {
            for _ in 0..<3 {
                let before = log.counts["kazoo", default: 0]
                try await waitUntil("kazoo's turn", details: { "\(log.errors)" }) {
                    log.counts["kazoo", default: 0] > before
                }
                try await hold(tool, log) { try await Task.sleep(for: .milliseconds(50)) }
            }
        }

        /// Runs the body while `dlock run` has the lock, which it must not lose.
        private func hold(_ tool: CommandLineTool, _ log: ContestLog, _ body: () async throws -> Void) async throws {
            let holder = try await tool.hold("job")
            let token = try #require(Int(holder.output.dropLast()))
            try await log.hold(as: "dlock", token: token, body)
            try await holder.release()
        }
    }
}
