import DistributedLocks
import LockStores
import TestSupport
import Testing

@testable import DLockCommands
@testable import ServerSupport

/// Checks `dlock doctor`, which reports whether a store is fit to hold locks. It exits with 0 if so, with 1 for
/// warnings, with 2 if the store is unfit, and with 64 for a usage error. It must never print a password.
///
/// A finding is the result of one check; "unseen" means that the user lacks the right to make that check.
@Suite struct DoctorTests {
    /// A command line without `--store`.
    private struct Line: StoreNaming {
        var store: String?
    }

    @Test func `The doctor's exit code says fit, fit with warnings, or not fit`() async throws {
        let folder = CommandLineTool()
        let fit = try await folder.run("doctor", "--store", folder.store)
        #expect(fit.exitCode == 0 && fit.errors == "" && fit.output.hasSuffix("The store is fit to hold locks.\n"))
        #expect(fit.output.contains("named by --store") && !folder.scratch.contains("store"))
        var url = ""
        try await TestRedisServer.with(.system, .init(persistence: .off, password: "letmein")) { server in
            url = "redis://:letmein@127.0.0.1:\(server.port)"
            let warned = try await folder.run("doctor", "--store", url, "--json")
            let findings = try #require(try warned.json()["findings"] as? [[String: String]])
            let warnings = findings.filter { $0["verdict"] == "warning" && $0["remedy"] != nil && $0["why"] != nil }
            #expect(Set(warnings.map { $0["check"] }).contains("persistence"), "\(warned.output)")
            #expect(warned.exitCode == 1 && !(warned.output + warned.errors).contains("letmein"))
            let gate = try await folder.run("doctor", "--store", url, "--fail-on", "unfit")
            #expect(gate.exitCode == 0 && gate.output.contains("warning  persistence"))
        }
        // The server has ended by now.
        #expect(try await folder.run("doctor", "--store", url).exitCode == 2)
        #expect(try await folder.run("doctor", "--store", url, "--fail-on", "unfit").exitCode == 2)
        #expect(try await folder.run("doctor", "--fail-on", "unseen").exitCode == 64)
        #expect(try await folder.run("doctor", "--store", "reddis://db1").exitCode == 64)
    }

    @Test func `A URL without its option gets a hint, and is not printed`() async throws {
        let result = try await CommandLineTool().run("doctor", "redis://:letmein@db1")
        #expect(result.exitCode == 64 && result.errors.contains("--store URL"))
        #expect(!(result.output + result.errors).contains("letmein"))
    }

    /// The store file, normally `/etc/dlock/store`, names the machine's store. `DLOCK_STORE` overrides it, so a process
    /// with another value does not exclude the others.
    @Test func `A variable that hides the store of the machine gets a warning`() throws {
        let folder = TemporaryFolder()
        let file = StoreFile(path: try folder.file("store", "redis://db1\n", mode: 0o644))
        func findings(_ variable: String?) throws -> [Finding] {
            let environment: (String) -> String? = { $0 == "DLOCK_STORE" ? variable : nil }
            return Line().findings(about: try Line().find(environment, file), environment, file)
        }
        try findings(nil).expect(.ok, "store", saying: "named by \(file.path)")
        #expect(try findings("redis://db1:6379").problems == [])
        try findings("redis://db2").expect(.warning, "store", saying: "use redis://db1:6379 from \(file.path)")
        try findings("memory:").expect(.warning, "store", saying: "only to this process")
        _ = try folder.file("store", "redis://db1\nredis://db2\n", mode: 0o644)
        try findings("redis://db1").expect(.warning, "store", saying: "would fail")
        withExtendedLifetime(folder) {}
    }

    @Test func `The store of the machine is read without the PG variables of this shell`() throws {
        let folder = TemporaryFolder()
        let file = StoreFile(path: try folder.file("store", "postgres://app@db1\n", mode: 0o644))
        let variables = ["DLOCK_STORE": "postgres://app@db1/shop", "PGDATABASE": "shop"]
        let environment: (String) -> String? = { variables[$0] }
        let findings = Line().findings(about: try Line().find(environment, file), environment, file)
        findings.expect(.warning, "store", saying: "use postgres://app@db1:5432 from \(file.path)")
        withExtendedLifetime(folder) {}
    }

    @Test func `The text has a section for each server, and no control characters of a server`() {
        let check = Finding.Check("eviction", why: "It matters.")
        let findings =
            [check.warning("one two three four", remedy: "Mend it.")].about("db2:6379")
            + [check.ok("a\u{1B}b"), check.unseen("hidden", remedy: "Ask.")]
        let lines = DoctorReport(store: "redis://db1", findings: findings).lines(Style(forTerminal: false), columns: 40)
        let expected = """
            redis://db1
            ok       eviction      a\\u{1b}b
            unseen   eviction      hidden
                                   Do: Ask.

            db2:6379
            warning  eviction      one two three
                                   four
                                   Why: It matters.
                                   Do: Mend it.

            The store is fit to hold locks (1 warning, 1 unseen).
            """
        #expect(lines.joined(separator: "\n") == expected)
    }
}
