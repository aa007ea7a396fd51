import TestSupport
import Testing

@testable import ServerSupport

/// See `scripts/versions`.
@Suite(
    .timeLimit(.minutes(10)),
    .enabled(if: EarlierVersion.program != nil, "scripts/versions names an earlier program")
)
struct CommandVersionTests {
    /// Redis gets its plain URL, since 0.7.0 would wait out the long restart grace of the tests on any new server.
    private func withTool(on store: TestedStore, _ body: (CommandLineTool) async throws -> Void) async throws {
        guard store == .redis else { return try await store.with(ClientOptions(), body) }
        try await TestRedisServer.with { try await body($0.tool) }
    }

    @Test(arguments: TestedStore.allCases)
    func `Pool clients of both versions exclude each other, and are served in order`(_ store: TestedStore) async throws
    {
        let programs = ["'\(try #require(EarlierVersion.program))' run", "dlock run", "dlock run --count 2"]
        try await withTool(on: store) { tool in
            let work =
                "for r in $(echo $DLOCK_RESOURCE | tr , \" \"); do mkdir $r && sleep .05 && rmdir $r || exit; done"
            let start = "cd \(tool.scratch.path);"
            let drain = try await tool.hold("gpu")
            var jobs: [RunningProcess] = []
            // Each small job is between two large ones, so that the order of their starts is certain.
            for (number, kind) in [0, 2, 1, 2, 0, 2, 0, 2].enumerated() {
                jobs.append(
                    try tool.startShell(
                        "\(start) \(programs[kind]) --one-of 0,1 gpu -c 'printf \(number) >>order; \(work)'"
                    )
                )
                try await tool.waitUntil("gpu", waiters: number + 1)
            }
            try await drain.release()
            jobs += try (programs + programs).map {
                try tool.startShell(
                    "\(start) for i in $(seq 10); do \($0) --one-of 0,1 gpu -c '\(work)' || exit; done"
                )
            }
            for job in jobs { #expect(try await job.finished().exitCode == 0, "\(job.errors)") }
            #expect(tool.scratch.text("order") == "01234567")

            // With room for all, today's waiters pass those of the former version.
            let inRoomyPool = try (programs + programs).map {
                try tool.startShell(
                    "\(start) for i in $(seq 10); do \($0) --one-of 0,1,2,3,4,5,6,7 gpu -c '\(work)' || exit; done"
                )
            }
            for job in inRoomyPool { #expect(try await job.finished().exitCode == 0, "\(job.errors)") }
        }
    }

    @Test(arguments: TestedStore.allCases)
    func `Both versions keep one sequence and one history`(_ store: TestedStore) async throws {
        let programs = [try #require(EarlierVersion.program), CommandLineTool.path]
        try await withTool(on: store) { tool in
            for number in 1...4 {
                let newer = "'\(programs[number % 2])' run --record --sequence \(number) deploy echo newer"
                let older = "'\(programs[1 - number % 2])' run --record --sequence \(number - 1) deploy echo older"
                #expect(try await tool.shell("\(newer) && \(older)").output == "newer\n")
            }
            for program in programs {
                let history = try await tool.shell("'\(program)' history --json deploy").json(
                    as: [Finished.Members].self
                )
                #expect(history.map { $0["sequence"] as? Int } == [1, 2, 3, 4], "\(program)")
            }
        }
    }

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
