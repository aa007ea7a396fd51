import Testing

@testable import DLockCommands

/// The output of `dlock --version`. The commit is a number, printed in hexadecimal; 0 means that it is unknown.
@Suite struct VersionTextTests {
    @Test func `The version stands alone in the first line, and a commit has all of its seven digits`() {
        #expect(VersionText.text(commit: 0) == "0.8.0")
        #expect(VersionText.text(commit: 0x712338d) == "0.8.0\ncommit 712338d")
        #expect(VersionText.text(commit: 0xab) == "0.8.0\ncommit 00000ab")
    }
}
