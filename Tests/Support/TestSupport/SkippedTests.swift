import Testing

/// Tells the users of `swift test` what it leaves out. `scripts/test` runs no test of this folder.
@Suite struct SkippedTests {
    @Test(.disabled("needs Linux, servers and Python: run scripts/test"))
    func `Everything in Tests/Integration`() {}
}
