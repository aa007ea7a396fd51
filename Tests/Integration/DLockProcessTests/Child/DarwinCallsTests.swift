import SystemCLibrary
import TestSupport
import Testing

@testable import ServerSupport

/// Runs `dlock` on Linux with calls that behave as they can on macOS. See `darwin-calls.c`.
@Suite(.timeLimit(.minutes(10))) struct DarwinCallsTests {
    private let library: PreloadedLibrary
    private let tool = CommandLineTool()

    init() async throws {
        library = try await blocking { try PreloadedLibrary("darwin-calls.c") }
    }

    @Test func `A job that loses the race to create the store's files still runs`() async throws {
        let finished = try await tool.run("run", "job", "--", "echo", "ran", environment: library.environment)
        #expect(finished.exitCode == 0, "\(finished.errors)")
        #expect(finished.output == "ran\n")
        for file in ["job.lock", "tokens"] {
            #expect(finished.errors.contains("lost the race for \(file)\n"))
        }
        // An idle lock's file is removed only after its token has been saved in `tokens`.
        #expect(access(tool.store + "/locks/job.lock", F_OK) != 0)
    }

    @Test func `dlock dies of its command's signal although raise returns`() async throws {
        let finished = try await tool.run("run", "job", "--", "sh", "-c", "kill $$", environment: library.environment)
        #expect(finished.exitCode == 128 + SIGTERM)
        #expect(finished.diedOfSignal)
    }
}
