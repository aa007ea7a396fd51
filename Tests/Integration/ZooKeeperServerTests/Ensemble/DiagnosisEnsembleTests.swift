import DistributedLocks
import TestSupport
import Testing
import ZooKeeperLocks

@testable import ServerSupport

extension EnsembleTests {
    @Suite struct DiagnosisEnsembleTests {
        @Test func `An ensemble passes, unless the URL lacks a server, or names one that is down`() async throws {
            let ensemble = try await SharedZooKeeper.ensemble()
            func elections() -> [Int] { ensemble.servers.map { $0.log.ranges(of: "LOOKING").count } }
            func quorum(_ addresses: String, _ verdict: Finding.Verdict, _ words: String) async throws {
                var findings: [Finding] = []
                // A busy machine can cause an election.
                try await waitUntil("a diagnosis without an election", details: { findings.text }) {
                    let before = elections()
                    _ = try await ensemble.followers()
                    findings = try await StoreKind.diagnose(zooKeeper: "zookeeper://\(addresses)")
                    return elections() == before
                }
                findings.expect(verdict, "quorum", saying: words)
                findings.expect(.ok, "trial")
            }
            try await quorum(ensemble.addresses, .ok, "3 servers vote, of which 1 may fail")
            try await quorum(ensemble.servers[0].address, .warning, "leads to 1 of 3")
            try await quorum(
                ensemble.servers.prefix(2).map(\.address).joined(separator: ","),
                .warning,
                "leads to 2 of 3"
            )
            let down = "127.0.0.1:\(try Descriptors.freePort())"
            try await quorum("\(ensemble.addresses),\(down)", .warning, "\(down) does not serve")
        }

        @Test(arguments: [true, false])
        func `A lost quorum is named`(_ mayBeReadOnly: Bool) async throws {
            let options = TestZooKeeperServer.Options(properties: ["readonlymode.enabled": "\(mayBeReadOnly)"])
            try await TestEnsemble.with(options) { ensemble in
                for server in ensemble.servers.dropFirst() { try await server.kill() }
                let state = mayBeReadOnly ? "read-only" : "without a leader"
                var findings: [Finding] = []
                // A server becomes read-only after some seconds without a quorum.
                try await waitUntil("the finding", details: { findings.text }) {
                    findings = try await StoreKind.zooKeeper.diagnose("zookeeper://\(ensemble.addresses)")
                    return findings.has(.unfit, "connection", saying: "no quorum: 1 of 3 servers answers, \(state)")
                }
                #expect(findings.remedy("connection").contains(ensemble.servers[1].address))
            }
        }
    }
}
