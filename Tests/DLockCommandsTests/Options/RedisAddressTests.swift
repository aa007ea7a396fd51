import Testing

@Suite struct RedisAddressTests {
    private let dlock = try? CommandLineTool()

    private func tool() throws -> CommandLineTool { try #require(dlock) }

    /// No server listens at port 1.
    private static let options = "127.0.0.1:1?timeout=200ms&connect-timeout=200ms"

    @Test func `A password in --store brings a warning, except with --quiet, and one in DLOCK_STORE does not`()
        async throws
    {
        let url = "redis://:sesame@\(Self.options)"
        let seen = try await tool().run("run", "--no-wait", "--store", url, "x", "--", "true")
        #expect(seen.exitCode == 69)
        #expect(seen.errors.contains("DLOCK_REDIS_PASSWORD or ?password-file="))
        let listed = try await tool().run("list", "--store", url)
        #expect(listed.errors.contains("DLOCK_REDIS_PASSWORD or ?password-file="))
        let silent = try await tool().run("run", "--quiet", "--no-wait", "--store", url, "x", "--", "true")
        let hidden = try await tool().run("run", "--no-wait", "x", "--", "true", environment: ["DLOCK_STORE": url])
        let variable = try await tool().run(
            "list",
            "--store",
            "redis://\(Self.options)",
            environment: ["DLOCK_REDIS_PASSWORD": "sesame"]
        )
        for finished in [silent, hidden, variable] {
            #expect(finished.exitCode == 69)
            #expect(!finished.errors.contains("?password-file="))
        }
        for finished in [seen, listed, silent, hidden, variable] {
            #expect(!finished.errors.contains("sesame") && !finished.output.contains("sesame"))
        }
    }

    @Test func `The exit code is 64 for a malformed URL, whatever its source`() async throws {
        let wrong = try await tool().run("run", "--store", "redis://u:sesame@a:x", "x", "--", "true")
        #expect(wrong.exitCode == 64)
        #expect(!wrong.errors.contains("sesame"))
        let inherited = try await tool().run("list", environment: ["DLOCK_STORE": "redis://u:ses/ame@a"])
        #expect(inherited.exitCode == 64)
        #expect(inherited.errors.contains("(from DLOCK_STORE)"))
        #expect(!inherited.errors.contains("ame@"))
        // Never taken for a folder.
        for text in ["redis//localhost", "redis:/localhost", "reddis://localhost", "valkey:"] {
            let meant = try await tool().run("list", environment: ["DLOCK_STORE": text])
            #expect(meant.exitCode == 64)
            #expect(meant.errors.contains("redis://host") && meant.errors.contains("(from DLOCK_STORE)"))
        }
    }
}
