import DistributedLocks
import Foundation
import LockStores
import Testing

@testable import DLockCommands
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// Each test describes a part of `dlock`, such as its options or exit codes, and compares that with its
/// ``InterfaceList``.
@Suite(.timeLimit(.minutes(10))) struct CommandInterfaceTests {
    @Test func `The commands, flags, options and arguments are those listed`() async throws {
        let dump = try await CommandLineTool().run("--experimental-dump-help")
        let command = try CommandDescription(dump.output)
        try InterfaceList.arguments.expect(command.offered)
        try InterfaceList.needs.expect(command.needed)
    }

    @Test func `The exit codes are those listed`() async throws {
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
        var lines = errors.map { "\(DLockExit.code(for: $1)) \($0)" } + codes.map { "\($1) \($0)" }
        try await TestedStore.redis.with { tool in
            // After sequence number 2, work with number 1 is superseded, and does not run.
            try await tool.run("run", "--sequence", "2", "x", "--", "true")
            let run = try await tool.run("run", "--sequence", "1", "x", "--", "false")
            let acquire = try await tool.run("acquire", "--sequence", "1", "--ttl", "10m", "x")
            lines += ["\(run.exitCode) run superseded", "\(acquire.exitCode) acquire superseded"]
        }
        try InterfaceList.exitCodes.expect(Set(lines))
    }

    @Test func `The schemes and options of URLs are those listed`() throws {
        try InterfaceList.urls.expect(StoreURLs().all)
    }

    @Test func `The environment variables that dlock reads or sets are those listed`() async throws {
        let tool = CommandLineTool()
        var lines = Set(StoreRegistry.standard.passwordVariables.map { "\($0) is read" })
        // A variable counts as read if a bad value causes an error that names it.
        for (name, wrong) in ["DLOCK_STORE": "nonsense://x", "DLOCK_TOKEN_OFFSET": "nonsense"] {
            let status = try await tool.run("run", "x", "--", "true", environment: [name: wrong])
            if status.exitCode == DLockExit.usage, status.errors.contains(name) { lines.insert("\(name) is read") }
        }
        let kubeconfig = ["KUBECONFIG": tool.scratch.file("no-kubeconfig")]
        let refused = try await tool.run("status", "--store", "kubernetes:", "x", environment: kubeconfig)
        if refused.errors.contains("no-kubeconfig") { lines.insert("KUBECONFIG is read") }
        var output = try await tool.run("run", "--also", "y", "x", "--", "env").output
        output += try await tool.run("run", "--one-of", "0", "x", "--", "env").output
        output += try await tool.run("run", "--once-each", "month", "job", "--", "env").output
        try await TestedStore.redis.with {
            output += try await $0.shell(#"dlock run --lease "$(dlock acquire --ttl 10m x)" -- env"#).output
        }
        let given = Set(output.split(separator: "\n").map { String($0.prefix { $0 != "=" }) })
        let own = ProcessInfo.processInfo.environment.keys
        lines.formUnion(given.subtracting(own).filter { $0.hasPrefix("DLOCK_") }.map { "\($0) is given" })
        try InterfaceList.environment.expect(lines)
    }

    @Test func `The members of the JSON output are those listed`() async throws {
        var lines = try await Self.fields("a folder", CommandLineTool())
        for (name, store) in ["Redis": TestedStore.redis, "PostgreSQL": .postgres] {
            try await store.with { tool in
                lines.formUnion(try await Self.fields(name, tool))
                lines.formUnion(try await tool.serverFields(in: name))
                lines.formUnion(try await tool.urgentFields(in: name))
            }
        }
        let tool = CommandLineTool()
        lines.formUnion(try await tool.poolFields(in: "a pool"))
        lines.formUnion(try await tool.replacedFields(in: "a replaced run"))
        lines.formUnion(try await tool.holdFields(in: "a hold"))
        let job = try await tool.shell("dlock run --record --slot 1 job -- false; dlock status --json job").output
        lines.formUnion(try CommandLineTool.fields("status", "a job", [job]))
        try InterfaceList.json.expect(lines)
    }

    @Test(.enabled(if: geteuid() == 0, "needs root"))
    func `The members of the JSON output are those listed for a group's folder`() async throws {
        let scratch = TemporaryFolder()
        let folder = scratch.file("group")
        try #require(mkdir(folder, 0o700) == 0 && chown(folder, 0, 41_000) == 0 && chmod(folder, 0o2770) == 0)
        let tool = CommandLineTool(store: "file://\(folder)?group=41000")
        try InterfaceList.groupJSON.expect(try await tool.poolFields(in: "a pool"))
        withExtendedLifetime(scratch) {}
    }

    private static func fields(_ store: String, _ tool: CommandLineTool) async throws -> Set<String> {
        try await tool.lockFields(in: store).union(tool.sequenceFields(in: store))
    }
}
