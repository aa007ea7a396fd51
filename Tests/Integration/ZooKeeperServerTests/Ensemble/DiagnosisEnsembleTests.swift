import DistributedLocks
import Logging
import NIOCore
import NetworkSupport
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

extension EnsembleTests {
    @Suite struct DiagnosisEnsembleTests {
        /// A busy machine can cause an election.
        private func diagnoseWithoutElection(
            _ url: String,
            _ options: String = "",
            of ensemble: TestEnsemble
        ) async throws -> [Finding] {
            func elections() -> [Int] { ensemble.servers.map { $0.log.ranges(of: "LOOKING").count } }
            var findings: [Finding] = []
            try await waitUntil("a diagnosis without an election", details: { findings.text }) {
                let before = elections()
                _ = try await ensemble.followers()
                findings = try await StoreKind.diagnose(zooKeeper: url, options)
                return elections() == before
            }
            return findings
        }

        @Test func `An ensemble passes, unless the URL lacks a server, or names one that is down`() async throws {
            let ensemble = try await SharedZooKeeper.ensemble()
            func quorum(_ addresses: String, _ verdict: Finding.Verdict, _ words: String) async throws {
                let findings = try await diagnoseWithoutElection("zookeeper://\(addresses)", of: ensemble)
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

        @Test func `A server that refuses the login is named, although the others accept it`() async throws {
            try await TestEnsemble.with(.init(saslUsers: ["app": "s3cret"])) { ensemble in
                let changed = try await ensemble.followers()[0]
                try changed.writeSASLUsers(["app": "rotated"])
                try await changed.restart()
                let others = ensemble.servers.filter { $0 !== changed }
                for (password, refusing) in [("s3cret", [changed]), ("rotated", others)] {
                    let url = "zookeeper://app:\(password)@\(ensemble.addresses)"
                    let findings = try await diagnoseWithoutElection(url, "&auth=sasl", of: ensemble)
                    for server in refusing {
                        findings.expect(.warning, "quorum", saying: "\(server.address) refuses the login")
                    }
                    #expect(findings.count { $0.check.name == "quorum" } == refusing.count, "\(findings.text)")
                    #expect(!findings.text.contains(password))
                    findings.expect(.ok, "trial")
                }
                try await expectLoginsBehindOneName(of: ensemble, refusedBy: changed)
            }
        }

        private func expectLoginsBehindOneName(of ensemble: TestEnsemble, refusedBy changed: TestZooKeeperServer)
            async throws
        {
            let url = "zookeeper://app:s3cret@\(ensemble.servers[0].address)?auth=sasl&timeout=1m"
            let configuration = try ZooKeeperConfiguration(url: url)
            let platform = try ClientPlatform(for: configuration, .continuous, .system, .quiet)
            let endpoints = try ensemble.servers.map { server in
                let address = try SocketAddress(ipAddress: "127.0.0.1", port: server.port)
                return Endpoint(name: configuration.serverNames[0], address: address)
            }
            let failures = await FailedLogin.collect(at: endpoints, configuration, on: platform)
            #expect(failures.map(\.server.address?.port) == [changed.port], "\(failures)")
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
