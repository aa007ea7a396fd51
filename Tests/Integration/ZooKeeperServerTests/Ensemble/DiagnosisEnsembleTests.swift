import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

extension EnsembleTests {
    @Suite struct DiagnosisEnsembleTests {
        @Test func `An ensemble passes, unless the URL lacks a server, or names one that is down`() async throws {
            let ensemble = try await SharedZooKeeper.ensemble()
            func quorum(_ addresses: String, _ verdict: Finding.Verdict, _ words: String) async throws {
                var findings: [Finding] = []
                // A busy machine can cause an election.
                try await waitUntil(words, details: { findings.text }) {
                    findings = try await StoreKind.diagnose(zooKeeper: "zookeeper://\(addresses)")
                    return findings.has(verdict, "quorum", saying: words) && findings.has(.ok, "trial")
                }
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
    }
}
