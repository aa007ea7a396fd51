import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Checks the output of `dlock` for monitoring. `--format prometheus` must print valid metrics for any lock name.
/// `status --held-here` is a silent probe that exits with 0 only if a holder runs on this machine. An unreachable store
/// must give exit code 69 and no output, so that it is not mistaken for a free lock.
@Suite(.timeLimit(.minutes(10))) struct MonitoringTests {
    @Test(arguments: TestedStore.representative)
    func `Metrics show holders, waiters, idle names and jobs, and pass promtool`(_ store: TestedStore) async throws {
        try await store.with { tool in
            #expect(try await tool.run("run", "--once-each", "month", "job", "-c", "exit 3").exitCode == 3)
            let (holder, waiter) = (try await tool.hold("a\"b"), try tool.request("a\"b"))
            try await tool.waitUntil("a\"b", waiters: 1)
            let list = try await tool.run("list", "--format", "prometheus").output
            #expect(list.contains(#"dlock_holders{name="a\"b"} 1"#) && list.contains(#"dlock_waiters{name="a\"b"} 1"#))
            // The names need escaping, and two of them differ only in a byte that is not UTF-8. The 70 numbers are idle
            // names.
            let script = #"""
                text=$(dlock status --format prometheus job 'a"b' "$(printf 'x\\\n\377')" "$(printf 'x\\\n\376')" $(seq 70))
                printf '%s\n' "$text" | promtool check metrics && printf '%s\n' "$text"
                """#
            let status = try await tool.shell(script)
            #expect(status.exitCode == 0 && status.errors == "", "\(status)")
            for line in [#"dlock_holders{name="70"} 0"#, #"dlock_last_run_exit_code{name="job"} 3"#] {
                #expect(status.output.contains(line + "\n"))
            }
            for process in [holder, waiter] { try await process.release() }
        }
    }

    /// Only the first names pass the argument parser.
    @Test func `A long list of names is checked, and can be followed by options`() async throws {
        let tool = CommandLineTool()
        let names = (1...200).map(String.init)
        let late = try await tool.shell("dlock status \(names.joined(separator: " ")) --format prometheus last")
        #expect(late.output.split(separator: "\n").count { $0.hasPrefix("dlock_holders{") } == names.count + 1)
        let empty = try await tool.shell("dlock status --format prometheus \(names.joined(separator: " ")) ''")
        #expect(empty.exitCode == 64 && empty.output == "")
    }

    @Test(arguments: TestedStore.allCases)
    func `A probe learns whether a holder runs on this machine`(_ store: TestedStore) async throws {
        try await store.with { tool in
            #expect(try await tool.run("status", "--held-here", "x").exitCode == 1)
            let holder = try await tool.hold("x")
            let here = try await tool.run("status", "--held-here", "x")
            #expect(here.exitCode == 0 && here.output == "" && here.errors == "")
            try await holder.release()
        }
    }

    @Test func `status --held-here exits with 1 for a holder elsewhere, and with 69 for an unreachable store`()
        async throws
    {
        try await TestRedisServer.with { server in
            let (tool, id) = (server.tool, String(repeating: "a", count: 32))
            // Plants the record of a holder on another machine. The waiter on this machine must not count as a holder.
            try await server.command(["SET", "x", "\(id) dlock 7 0 0 \(id) 1 another-machine -"])
            let waiter = try tool.request("x")
            try await tool.waitUntil("x", holders: 1, waiters: 1)
            #expect(try await tool.run("status", "x").output.contains("held by another-machine"))
            #expect(try await tool.run("status", "--held-here", "x").exitCode == 1)
            try await server.command(["DEL", "x"])
            try await waiter.release()
        }
        let away = CommandLineTool(store: "redis://127.0.0.1:\(try Descriptors.freePort())")
        for words in [["--held-here"], ["--format", "prometheus"]] {
            let finished = try await away.run(["status"] + words + ["x"])
            #expect(finished.exitCode == 69 && finished.output == "")
        }
    }

    @Test(arguments: [
        "status a b", "status --json --format text a", "status --held-here --json a", "status --held-here --inside a",
        "list --format xml", "status --format prometheus a ''",
    ])
    func `Invalid or conflicting options of status and list are a usage error`(_ line: String) async throws {
        #expect(try await CommandLineTool().shell("dlock \(line)").exitCode == 64)
    }
}
