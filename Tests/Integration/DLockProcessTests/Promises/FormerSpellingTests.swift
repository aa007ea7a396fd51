import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Spellings of an earlier version (commit 90e4bb1) must keep working beside the newer ones, since scripts may use
/// them.
@Suite(.timeLimit(.minutes(10))) struct FormerSpellingTests {
    private typealias Members = Finished.Members

    private func one(_ name: String, of members: Members) throws -> Members {
        try #require((members[name] as? [Members])?.first)
    }

    @Test func `The JSON member since equals held_since for a holder, and waiting_since for a waiter`() async throws {
        let tool = CommandLineTool()
        let holder = try await tool.hold("x")
        let waiter = try tool.start("run", "x", "--", "true")
        try await tool.waitUntil("x", waiters: 1)

        let status = try await tool.run("status", "--json", "x").json()
        let held = try one("holders", of: status)
        #expect(try #require(held["since"] as? String) == held["held_since"] as? String)
        let waits = try one("waiters", of: status)
        #expect(try #require(waits["since"] as? String) == waits["waiting_since"] as? String)

        let release = try await tool.run("release", "--force", "--json", "x").json()
        #expect(try one("released", of: release)["since"] as? String == held["since"] as? String)
        _ = try await (holder.finished(), waiter.finished())
    }

    /// `clients` is the expected number in each of the three scenarios of `dlock bench`.
    @Test(arguments: [("5", [1, 5, 5]), ("1", [1, 1, 2])])
    func `bench takes one number of clients for all scenarios`(_ number: String, _ clients: [Int]) async throws {
        let bench = try await CommandLineTool().run("bench", "--clients", number, "--duration", "10ms", "--json")
        #expect(bench.exitCode == 0, "\(bench.errors)")
        #expect(try bench.jsonLines().map { $0["clients"] as? Int } == clients)
    }
}
