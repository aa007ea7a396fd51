import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// `?group=`, with users that have no entry in the user database.
@Suite(.timeLimit(.minutes(10)), .enabled(if: geteuid() == 0, "needs root")) struct SharedFolderTests {
    private let scratch = TemporaryFolder()
    private let tool: CommandLineTool

    init() { tool = CommandLineTool(store: "file://\(scratch.file("it's%20shared"))?group=41000") }

    /// Runs the command that the error for a missing folder ends in.
    private func prepare() async throws {
        #expect(chmod(scratch.path, 0o755) == 0)
        let refused = try await tool.run("status", "gpu")
        try #require(refused.exitCode == 77)
        #expect(try await tool.shell(refused.errors.components(separatedBy: "as root, run: ").last ?? "").exitCode == 0)
    }

    private func start(_ line: String, as user: Int, umask: String = "077", group: Int = 41_000) throws
        -> RunningProcess
    {
        try tool.startShell(
            "umask \(umask); exec setpriv --reuid \(user) --regid \(user) --groups \(group) dlock \(line)"
        )
    }

    @Test(arguments: ["000", "077", "777"])
    func `Users and root share a pool and the runs of a job, also when one is killed`(umask: String) async throws {
        try await prepare()
        var runs: [RunningProcess] = []
        for user in [0, 41_001, 41_002, 41_003] {
            runs.append(
                try start("run --one-of 0,1 gpu sh -c 'echo gpu $DLOCK_RESOURCE; read x'", as: user, umask: umask)
            )
            try await tool.waitUntil("gpu", holders: min(2, runs.count), waiters: max(0, runs.count - 2))
        }
        let status = try await start("status gpu", as: 41_003).finished().output
        #expect(["root", "41001", "41002", "41003"].allSatisfy { status.contains("(user \($0), pid ") }, "\(status)")
        for (holder, waiter) in [(1, 2), (0, 3)] {
            runs[holder].signal(SIGKILL)
            try await runs[waiter].waitForOutput("gpu \(holder)")
        }
        for run in runs[2...] { try await run.release() }
        for (user, slot, output) in [(0, 1, "ran\n"), (41_001, 1, ""), (41_001, 2, "ran\n")] {
            let job = try await start("run --slot \(slot) job echo ran", as: user, umask: umask).finished()
            #expect(job.output == output && job.exitCode == 0, "\(job)")
        }
    }

    @Test func `The doctor accepts other files in a folder that is in use`() async throws {
        try await prepare()
        #expect(try await start("run x true", as: 41_001).finished().exitCode == 0)
        scratch.create("it's shared/stray")
        let doctor = try await tool.run("doctor", "--json")
        #expect(doctor.exitCode == 0, "\(doctor)")
    }

    @Test func `The doctor accepts a member; others are refused, and so is a URL without the group`() async throws {
        try await prepare()
        #expect(try await start("doctor", as: 41_001).finished().exitCode == 0)
        #expect(chmod(scratch.create("it's shared/job.note"), 0o600) == 0)
        #expect(try await tool.run("doctor", "--json").output.contains("job.note needs chgrp 41000 and chmod 660"))
        let other = try await start("run x true", as: 41_001, group: 41_009).finished()
        #expect(other.exitCode == 77 && other.errors.contains("usermod -aG 41000"))
        let plain = try await tool.run("run", "--store", scratch.file("it's shared"), "x", "true")
        #expect(plain.exitCode == 77 && plain.errors.contains("?group=41000"))
    }
}
