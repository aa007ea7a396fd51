import DistributedLocks
import Foundation
import NIOCore
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks

/// The verdicts of `dlock doctor`, which diagnoses a store, on facts about a PostgreSQL connection, schema and server.
/// The facts are given here, so no server is needed.
@Suite struct RuleTests {
    @Test func `The doctor warns of a remote server that is not verified, or uses MD5`() {
        for mode in PostgresConfiguration.SSLMode.allCases {
            var configuration = PostgresConfiguration.usual
            configuration.sslMode = mode
            let rules = RouteRules(
                configuration: configuration,
                isLocal: false,
                usesTLS: mode != .disable,
                method: .md5
            )
            #expect(rules.tls.verdict == (mode == .verifyFull ? .ok : .warning))
            #expect(rules.users.verdict == .warning)
        }
    }

    @Test(arguments: [
        ("statement_timeout", "50", "timeouts"), ("transaction_timeout", "50", "timeouts"),
        ("dead-rows", "3000000", "bloat"),
        ("bytes", "2000000000", "bloat"), ("connections", "90", "connections"),
    ])
    func `One harmful server setting or statistic gives one warning of the doctor`(
        _ name: String,
        _ value: String,
        _ check: String
    ) {
        let rules = ServerRules(values: ["autovacuum": "on", "max_connections": "100", name: value], ttl: .seconds(30))
        #expect((rules.findings + [rules.bloat]).problems == ["warning \(check)"])
    }
}
