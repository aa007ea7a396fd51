import Testing

@Suite struct ZooKeeperAddressTests {
    private let dlock = try? CommandLineTool()

    private func tool() throws -> CommandLineTool { try #require(dlock) }

    @Test func `64 is the exit code for a URL that makes no sense, from wherever it is`() async throws {
        let wrong = try await tool().run("run", "--store", "zookeeper://u:sesame@a:x", "x", "--", "true")
        #expect(wrong.exitCode == 64)
        #expect(!wrong.errors.contains("sesame"))
        let inherited = try await tool().run("list", environment: ["DLOCK_STORE": "zookeeper://u:ses/ame@a"])
        #expect(inherited.exitCode == 64)
        #expect(inherited.errors.contains("(from DLOCK_STORE)"))
        #expect(!inherited.errors.contains("ame@"))
    }

    /// No server listens at port 1.
    private static let servers = "127.0.0.1:1?timeout=200ms&session-timeout=1s"

    @Test func `A password in --store is warned of, and one in DLOCK_STORE or in a variable is not`() async throws {
        let url = "zookeeper://u:sesame@\(Self.servers)"
        let seen = try await tool().run("run", "--no-wait", "--store", url, "x", "--", "true")
        let silent = try await tool().run("run", "--quiet", "--no-wait", "--store", url, "x", "--", "true")
        let hidden = try await tool().run("run", "--no-wait", "x", "--", "true", environment: ["DLOCK_STORE": url])
        let variable = try await tool().run(
            "list",
            "--store",
            "zookeeper://u@\(Self.servers)",
            environment: ["DLOCK_ZOOKEEPER_PASSWORD": "sesame"]
        )
        #expect(seen.errors.contains("DLOCK_ZOOKEEPER_PASSWORD or ?password-file="))
        for finished in [silent, hidden, variable] { #expect(!finished.errors.contains("?password-file=")) }
        for finished in [seen, silent, hidden, variable] {
            #expect(finished.exitCode == 69)
            #expect(finished.errors.contains("zookeeper://127.0.0.1:1"))
            #expect(!finished.errors.contains("sesame") && !finished.output.contains("sesame"))
        }
    }
}
