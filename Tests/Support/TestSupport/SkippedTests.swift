import Testing

/// Tells the users of `swift test` what it leaves out. `scripts/test` runs no test of this folder.
@Suite struct SkippedTests {
    @Test(.disabled("needs Linux, servers and Python: run scripts/test"))
    func `Everything in Tests/Integration`() {}
}

#if compiler(<6.3)
    /// By default all tests start at once, and their timeouts then expire. `COneThread` prevents that with an
    /// environment variable, which Swift 6.2 ignores.
    @Test func `With Swift 6.2, the tests run one after the other`() {
        #expect(CommandLine.arguments.contains("--no-parallel"), "run `swift test --no-parallel`")
    }
#endif
