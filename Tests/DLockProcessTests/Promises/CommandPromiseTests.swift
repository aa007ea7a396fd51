import DistributedLocks
import Foundation
import LockStores
import Testing

@testable import DLockCommands
@testable import DLockTestSupport
@testable import TestSupport

/// What scripts rely on: see ``PromisedList``.
@Suite(.timeLimit(.minutes(2))) struct CommandPromiseTests {
    @Test func `Every command, flag, option and argument is there, and nothing more is needed`() async throws {
        let dump = try await CommandLineTool().run("--experimental-dump-help")
        let command = try CommandDescription(dump.output)
        try PromisedList.arguments.expect(in: command.offered)
        try PromisedList.needs.expectNothingMore(than: command.needed)
    }

    @Test func `Every exit code means what it meant`() throws {
        let name = try LockName("x")
        let errors: KeyValuePairs = [
            "busy": LockError.busy(name, Contention()),
            "timed out": .timedOut(name, after: .zero, Contention()),
            "lost": .lost(name, .expired),
            "released": .released(name),
            "store unreachable": .unreachable(store: "", reason: ""),
            "store failed": .storeFailed(store: "", reason: ""),
            "store closed": .closed(store: ""),
            "denied": .denied(store: "", reason: ""),
            "unsupported": .unsupported(store: "", feature: ""),
            "invalid": .invalid(""),
        ]
        let codes: KeyValuePairs = [
            "lock to release not held": DLockExit.notHeld,
            "wrong usage": DLockExit.usage,
            "output failed": DLockExit.outputFailed,
            "command not found": ChildLaunchError.notFound(command: "").exitCode,
            "command not executable": ChildLaunchError.notExecutable(command: "", errno: 0).exitCode,
            "no process left": ChildLaunchError.system(errno: 0).exitCode,
        ]
        let lines = errors.map { "\(DLockExit.code(for: $1)) \($0)" } + codes.map { "\($1) \($0)" }
        try PromisedList.exitCodes.expect(in: Set(lines))
    }

    @Test func `Every scheme and option of a URL is read`() throws {
        let urls = try StoreURLs()
        try PromisedList.urls.expect(in: urls.all.union(try PromisedList.urls.lines()).filter(urls.isRead))
    }

    @Test func `Every environment variable is read or given`() async throws {
        let tool = CommandLineTool()
        var lines = Set(StoreRegistry.standard.passwordVariables.map { "\($0) is read" })
        for (name, wrong) in ["DLOCK_STORE": "nonsense://x", "DLOCK_TOKEN_OFFSET": "nonsense"] {
            let status = try await tool.run("run", "x", "--", "true", environment: [name: wrong])
            if status.exitCode == DLockExit.usage, status.errors.contains(name) { lines.insert("\(name) is read") }
        }
        var output = try await tool.run("run", "--also", "y", "x", "--", "env").output
        output += try await tool.run("run", "--one-of", "0", "x", "--", "env").output
        try await TestedStore.redis.with {
            output += try await $0.shell(#"dlock run --lease "$(dlock acquire --ttl 10m x)" -- env"#).output
        }
        let given = Set(output.split(separator: "\n").map { String($0.prefix { $0 != "=" }) })
        let own = ProcessInfo.processInfo.environment.keys
        lines.formUnion(given.subtracting(own).filter { $0.hasPrefix("DLOCK_") }.map { "\($0) is given" })
        try PromisedList.environment.expect(in: lines)
    }

    @Test func `Every member of the JSON is there`() async throws {
        var lines = try await Self.fields("a folder", CommandLineTool())
        try await TestedStore.redis.with { tool in
            lines.formUnion(try await Self.fields("Redis", tool))
            let lease = try await tool.run("acquire", "--json", "--ttl", "10m", "x")
            let text = try #require(try lease.json()["lease"] as? String)
            lines.formUnion(try Self.lines("acquire", "Redis", [lease.output]))
            let checked = try await tool.run("check", "--json", text).output
            lines.formUnion(try Self.lines("check", "Redis", [checked]))
            lines.formUnion(try Self.lines("doctor", "Redis", [try await tool.run("doctor", "--json").output]))
        }
        try await TestedStore.postgres.with { lines.formUnion(try await Self.fields("PostgreSQL", $0)) }
        let tool = CommandLineTool()
        let pool = try await tool.shell("dlock run --one-of 0 gpu -- dlock status --json gpu").output
        lines.formUnion(try Self.lines("status", "a pool", [pool]))
        let job = try await tool.shell("dlock run --slot 1 job -- true && dlock status --json job").output
        lines.formUnion(try Self.lines("status", "a job", [job]))
        try PromisedList.json.expect(in: lines)
    }

    /// The members that each command prints of a permit, a waiter, and a name that is no text. The forced release ends
    /// the holder.
    private static func fields(_ store: String, _ tool: CommandLineTool) async throws -> Set<String> {
        let watch = try tool.start("watch", "--json", "--interval", "10ms", "--changes", "2")
        let holder = try await tool.hold("x", "--permits", "1", "--label", "me")
        let waiter = try tool.start("run", "--permits", "1", "x", "--", "true")
        try await tool.waitUntil("x", waiters: 1)
        let bytes = try await tool.shell(#"dlock status --json "$(printf '\377')""#).output
        var lines = try Self.lines("status", store, [try await tool.run("status", "--json", "x").output, bytes])
        lines.formUnion(try Self.lines("list", store, [try await tool.run("list", "--json").output]))
        let changes = try await watch.finished().output.split(separator: "\n").map(String.init)
        lines.formUnion(try Self.lines("watch", store, changes))
        lines.formUnion(
            try Self.lines("release", store, [try await tool.run("release", "--force", "--json", "x").output])
        )
        _ = try await holder.finished()
        _ = try await waiter.finished()
        let bench = try await tool.run("bench", "--json", "--scenario", "cycle", "--duration", "10ms").output
        lines.formUnion(try Self.lines("bench", store, [bench]))
        return lines
    }

    private static func lines(_ command: String, _ store: String, _ texts: [String]) throws -> Set<String> {
        Set(try JSONFields.lines(of: texts).map { "dlock \(command), \(store): \($0)" })
    }
}
