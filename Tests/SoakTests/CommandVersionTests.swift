import LinuxTestSupport
import Testing

@testable import DLockTestSupport

/// See `scripts/versions`.
@Suite(
    .timeLimit(.minutes(5)),
    .enabled(if: EarlierVersion.program != nil, "scripts/versions names an earlier program")
)
struct CommandVersionTests {
    @Test func `Whichever version begins a slot, the other one sees its run`() async throws {
        let programs = [try #require(EarlierVersion.program), CommandLineTool.path]
        let tool = CommandLineTool()
        for slot in 0..<10 {
            let line = " run --slot \(slot) job -- sh -c 'echo ran; sleep 0.2'"
            // The first one is at work when the others ask: the version before says that the slot had its run.
            let order = slot.isMultiple(of: 2) ? programs : programs.reversed()
            let first = try tool.startShell("exec '\(order[0])'\(line)")
            try await first.waitForOutput("ran")
            for program in order { #expect(try await tool.shell("'\(program)'\(line)").output == "", "\(program)") }
            #expect(try await first.finished().exitCode == 0)
            for program in order { #expect(try await tool.shell("'\(program)'\(line)").output == "", "\(program)") }
        }
    }
}
