import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Checks that `dlock` warns or fails where a command line would take other locks than its user probably meant: locks
/// of this machine only, because no store is named, or a name, folder or slot with a stray line break. Such a run would
/// silently fail to exclude the others. Exit code 64 is a usage error.
///
/// The suite needs a machine without `/etc/dlock/store`, since that file names a store.
@Suite(
    .timeLimit(.minutes(10)),
    .disabled(
        if: FileManager.default.fileExists(atPath: "/etc/dlock/store"),
        "needs a machine without /etc/dlock/store"
    )
)
struct HardlyMeantTests {
    private let tool = CommandLineTool()

    /// Names no store. If a command is not refused for that, the invalid token offset ends it before it opens the
    /// default store, which tests must not touch.
    private static let nowhere = "unset DLOCK_STORE; export DLOCK_TOKEN_OFFSET=none; exec 9>>handle"

    private func runWithoutStore(_ line: String) async throws -> Finished {
        try await tool.shell("cd '\(tool.scratch.path)'; \(Self.nowhere); \(line); exit")
    }

    @Test(arguments: [
        ("run -q --once-per 1d x true", "a job"), ("run -q --slot v42 x true", "a job"), ("lead -q x true", "a leader"),
        ("run -q --sequence 1 x true", "a sequence"), ("run -q --one-of a,b x true", "a pool"),
        ("hold -q --fd 9 --one-of a x", "a pool"),
    ])
    func `Work for several machines needs a named store, also with --quiet`(_ line: String, _ work: String) async throws
    {
        let refused = try await runWithoutStore("dlock \(line)")
        #expect(refused.exitCode == 64 && refused.errors.contains("\(work) needs one"), "\(refused)")
        #expect(refused.errors.contains("--store redis://db1") && refused.errors.contains("--store local"))
        let named = try await runWithoutStore("DLOCK_STORE=local dlock \(line)")
        #expect(named.errors.hasPrefix("dlock: DLOCK_TOKEN_OFFSET is"), "\(named)")
    }

    @Test(arguments: ["run -q x true", "status x", "serve </dev/null 1>&2"])
    func `An empty DLOCK_STORE is refused`(_ line: String) async throws {
        let refused = try await runWithoutStore("DLOCK_STORE= dlock \(line)")
        #expect(refused.exitCode == 64 && refused.errors.contains("DLOCK_STORE is empty"), "\(refused)")
    }

    @Test func `The clients are refused without a store, in their own words`() async throws {
        let refused = try await runWithoutStore("dlock serve </dev/null")
        #expect(refused.exitCode == 64 && refused.output.contains(#""error":"invalid""#), "\(refused)")
        #expect(refused.output.contains(#"Locks(\"local\")"#) && !refused.output.contains("--store"), "\(refused)")
    }

    @Test func `A dlock inside another store is refused, and its advice works`() async throws {
        let outer = "dlock run --store '\(tool.store)' x --"
        let refused = try await tool.shell("unset DLOCK_STORE; \(outer) env DLOCK_TOKEN_OFFSET=none dlock run y true")
        let advice = #"--store "$DLOCK_HELD_STORE""#
        #expect(refused.exitCode == 64 && refused.errors.contains(advice), "\(refused)")
        let named = try await tool.shell("unset DLOCK_STORE; \(outer) sh -c 'dlock status \(advice) --inside x'")
        #expect(named.exitCode == 0, "\(named)")
    }

    @Test(arguments: [
        ["run", "-q", "x\r", "--", "true"], ["lead", "\nx", "true"], ["run", "--also=y\n", "x", "true"],
        ["run", "-q", "--slot=v1\r", "x", "true"], ["wait", "x\r"], ["acquire", "--ttl", "1m", "x\r"],
    ])
    func `A line break at an end of a name or slot is refused`(_ line: [String]) async throws {
        let refused = try await tool.run(line)
        #expect(refused.exitCode == 64 && refused.errors.contains("begins or ends with a line break"), "\(refused)")
    }

    /// The libraries can lock such a name.
    @Test func `A query and a forced release take a name with a line break`() async throws {
        #expect(try await tool.run("status", "x\r").exitCode == 0)
        #expect(try await tool.run("release", "--force", "x\r").exitCode == 1)
    }

    @Test func `A folder with a line break is refused in --store, and gets a warning in DLOCK_STORE`() async throws {
        let refused = try await tool.run("run", "--store", tool.store + "\n", "x", "true")
        #expect(refused.exitCode == 64 && refused.errors.contains("ends with a line break"), "\(refused)")
        let warned = try await tool.run("run", "x", "true", environment: ["DLOCK_STORE": tool.store + "\n"])
        #expect(warned.exitCode == 0 && warned.errors.contains("there is a line break at the end of"), "\(warned)")
    }

    @Test func `A name or a slot that ends with a blank gets a warning`() async throws {
        for line in [["run", "x ", "true"], ["run", "-q", "--slot=v1 ", "x", "true"]] {
            let finished = try await tool.run(line)
            #expect(finished.exitCode == 0 && finished.errors.contains("ends with a blank"), "\(finished)")
        }
    }

    @Test func `A relative folder in a current folder that has been removed is an error`() async throws {
        let script =
            "mkdir \"$DLOCK_STORE\" && cd \"$DLOCK_STORE\" && rmdir \"$DLOCK_STORE\" && dlock run --store ./x x -- true"
        let finished = try await tool.shell(script)
        #expect(finished.exitCode == 64 && finished.errors.contains("the current folder no longer exists"))
    }

    @Test func `The error for a lease without a store points to --store and DLOCK_STORE`() async throws {
        let lease = "lease1:\(String(repeating: "0", count: 32)):5:60000:x:deploy"
        for verb in ["check", "renew", "release"] {
            let finished = try await runWithoutStore("dlock \(verb) \(lease)")
            #expect(finished.exitCode == 64 && finished.errors.contains("with --store or DLOCK_STORE"))
        }
    }

    @Test func `--already-done-exit-code gets a warning for a run that is never skipped`() async throws {
        let finished = try await tool.run("run", "--already-done-exit-code=0", "x", "true")
        #expect(finished.exitCode == 0 && finished.errors.contains("has no effect"), "\(finished)")
    }
}
