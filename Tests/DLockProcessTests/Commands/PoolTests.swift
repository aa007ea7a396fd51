import Foundation
import TestSupport
import Testing

@testable import DLockTestSupport

/// `--one-of`.
@Suite(.timeLimit(.minutes(3))) struct PoolTests {
    private let tool = CommandLineTool()

    /// Starts a command that writes its resource and token, and ends when it is sent a line.
    private func request(_ tool: CommandLineTool, _ list: String, _ label: String) throws -> RunningProcess {
        let script = "echo $DLOCK_NAME $DLOCK_RESOURCE $DLOCK_TOKEN; read line"
        return try tool.start(
            "run",
            "--ttl",
            "10m",
            "--label",
            label,
            "--one-of",
            list,
            "gpu",
            "--",
            "sh",
            "-c",
            script
        )
    }

    @Test(arguments: TestedStore.allCases)
    func `Commands get their own resources, also after kills and with another list`(_ store: TestedStore) async throws {
        try await store.with { tool in
            var runs: [RunningProcess] = []
            for (number, list) in ["0, 1", "0,1", "0,1", "1,2,0"].enumerated() {
                runs.append(try request(tool, list, "job\(number)"))
                if number < 2 { try await runs[number].waitForOutput("gpu \(number) ") }
                if number >= 2 { try await tool.waitUntil("gpu", holders: 2, waiters: number - 1) }
            }
            let text = try await tool.run("status", "gpu").output
            #expect(text.hasPrefix("gpu: 2 resources taken, 2 waiting\n") && text.contains("  1: held by "), "\(text)")
            let holders = try await tool.run("status", "--json", "gpu").json()["holders"] as? [Finished.Members] ?? []
            let shown = holders.map { "gpu \($0["resource"] as? String ?? "") \($0["token"] as? UInt64 ?? 0)\n" }
            #expect(shown.sorted() == runs.prefix(2).map(\.output))
            let busy = try await tool.run("run", "--no-wait", "--one-of", "0,1", "gpu", "--", "true")
            #expect(busy.exitCode == 75 && busy.errors.hasPrefix("dlock: \"gpu\" is busy: held by "), "\(busy)")

            runs[2].signal(SIGKILL)
            try await runs[3].waitForOutput("gpu 2 ")
            let next = try request(tool, "0,1", "job4")
            try await tool.waitUntil("gpu", waiters: 1)
            runs[1].signal(SIGKILL)
            try await next.waitForOutput("gpu 1 ")
            for run in [runs[0], runs[3], next] { try await run.release() }
            try await waitUntil("an empty list", within: .seconds(60)) { try await tool.run("list").output == "" }
        }
    }

    @Test func `Commands that do not wait all get a resource of a pool that has enough`() async throws {
        let runs = try (0..<6).map { _ in
            try tool.start("run", "-n", "--one-of", "a,b,c,d,e,f", "p", "sh", "-c", "echo $DLOCK_RESOURCE; read line")
        }
        for run in runs { try await run.waitForOutput("\n") }
        #expect(runs.map(\.output).sorted().joined() == "a\nb\nc\nd\ne\nf\n")
        for run in runs { try await run.release() }
    }

    @Test func `A forced release of the pool ends the command`() async throws {
        let holder = try request(tool, "0", "job")
        try await holder.waitForOutput("\n")
        #expect(try await tool.run("release", "--force", "gpu").output.contains(", job)"))
        #expect(try await holder.finished().exitCode == 80)
    }

    @Test(arguments: [[""], ["0,,1"], ["0,0"], ["0", "--permits", "2"], ["0", "--also", "b"], ["0", "--slot", "v1"]])
    func `A bad list or combination is a usage error`(_ words: [String]) async throws {
        let finished = try await tool.run(["run", "--one-of"] + words + ["gpu", "--", "echo", "ran"])
        #expect(finished.exitCode == 64 && finished.output == "" && finished.errors.hasPrefix("dlock: --one-of"))
    }
}
