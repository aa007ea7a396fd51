import Testing

/// Tells the users of `swift test` what it leaves out. `scripts/test` runs no test of this folder.
@Suite struct SkippedTests {
    @Test(.disabled("needs Linux, servers and Python: run scripts/test"))
    func `Everything in Tests/Integration`() {}
}

#if compiler(<6.3)
    /// Swift 6.3 runs a few tests at a time, but 6.2 starts all of them at once, and their timeouts then expire.
    @Test func `With Swift 6.2, the tests run one after the other`() {
        #expect(CommandLine.arguments.contains("--no-parallel"), "run `swift test --no-parallel`")
    }
#endif
