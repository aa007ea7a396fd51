import Foundation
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

    /// Names no store. The invalid token offset ends each command with a usage error after its warnings, before it
    /// opens the default store, which tests must not touch.
    private static let nowhere = ["DLOCK_STORE": "", "DLOCK_TOKEN_OFFSET": "none"]

    @Test(arguments: [["run", "--once-per", "1d"], ["run", "--slot", "v42"], ["lead"]])
    func `Without a named store, jobs and elections say that only this machine takes part`(_ verb: [String])
        async throws
    {
        let (line, says) = (["job", "--", "true"], "only processes of this user on this machine take part")
        let told = try await tool.run(verb + line, environment: Self.nowhere)
        // Two parts mean that the hint is printed exactly once.
        #expect(told.exitCode == 64 && told.errors.components(separatedBy: says).count == 2, "\(told.errors)")
        let quiet = try await tool.run(verb + ["--quiet"] + line, environment: Self.nowhere)
        #expect(!quiet.errors.contains(says))
        let named = try await tool.run(verb + line, environment: ["DLOCK_TOKEN_OFFSET": "none"])
        #expect(!named.errors.contains(says))
    }

    @Test func `An empty DLOCK_STORE gets a warning, and a plain run gets no hint about other machines`() async throws {
        let plain = try await tool.run(["run", "job", "--", "true"], environment: Self.nowhere)
        #expect(
            plain.errors.hasPrefix("dlock: warning: DLOCK_STORE is empty; the locks are those of this machine, in /")
        )
        #expect(!plain.errors.contains("take part"))
    }

    @Test func `A name or a folder that ends with a line break gets a warning`() async throws {
        let run = try await tool.run("run", "deploy\r", "--", "echo", "done")
        #expect(
            run.output == "done\n"
                && run.errors.hasPrefix("dlock: warning: the name \"deploy\\r\" begins or ends with a line break")
        )
        #expect(try await tool.run("run", "--quiet", "deploy\r", "--", "true").errors == "")
        let folder = try await tool.run("run", "--store", tool.store + "/folder\n", "deploy", "--", "true")
        #expect(folder.errors.contains("there is a line break at the end of"))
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
            let finished = try await tool.start([verb, lease], environment: ["DLOCK_STORE": ""]).finished()
            #expect(finished.exitCode == 64 && finished.errors.contains("with --store or DLOCK_STORE"))
        }
    }

    @Test func `A slot with a line end gets a warning, even with --quiet`() async throws {
        #expect(try await tool.run("run", "-q", "--slot=v1\r", "x", "true").errors.contains("ends with a line break"))
    }

    @Test func `--already-done-exit-code gets a warning for a run that is never skipped`() async throws {
        let finished = try await tool.run("run", "--already-done-exit-code=0", "x", "true")
        #expect(finished.exitCode == 0 && finished.errors.contains("has no effect"), "\(finished)")
    }
}
