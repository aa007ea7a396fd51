import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Checks that `dlock` says why work does not go on, so that no pool or deployment stands still without a clue, and
/// that a pool gets past a damaged or blocked file.
///
/// A pool (`--one-of`) hands out named resources. A run with `--sequence` is skipped once a higher number has started.
/// `release()` waits until a run has had its lock, and has exited with 0.
@Suite(.timeLimit(.minutes(10))) struct StandstillTests {
    private let tool = CommandLineTool()

    @Test func `A deployment that cannot start is in the history, and a skipped one names the remedy`() async throws {
        #expect(try await tool.run("run", "--sequence=412", "--record", "deploy", "--", "./missing").exitCode == 127)
        let records: [Finished.Members] = try await tool.run("history", "--json", "deploy").json(
            as: [Finished.Members].self
        )
        #expect(records.map { $0["exit_code"] as? Int } == [127])
        #expect(try await tool.run("run", "--sequence=1", "deploy", "true").errors.contains("--reset-sequence"))
    }

    /// A waiter publishes its list in the store, so that later waiters can pass it for other resources. These names are
    /// too long for that. The holder never waits, so it gets no such warning.
    @Test func `A waiter whose list is not published says so, and a forced release names the resource`() async throws {
        let names = ["a", "b", "c"].map { String(repeating: $0, count: 100) }
        let list = "--one-of=" + names.joined(separator: ",")
        let holder = try await tool.hold("gpu", list)
        let waiter = try tool.request("gpu", [list, "--count= 3\r"])
        try await waiter.waitForErrors("too long to publish")
        let forced = try await tool.run("release", "--force", "gpu")
        #expect(forced.output.hasPrefix("took resource \(names[0]) of \"gpu\""), "\(forced)")
        #expect(try await !holder.finished().errors.contains("too long"))
        try await waiter.release()
    }

    /// `dlock acquire --one-of` prints two leases for a resource, separated by a space. An unquoted variable can lose
    /// one.
    @Test func `A pool reservation that lacks its second lease is reported`() async throws {
        try await TestedStore.redis.with { tool in
            let whole = try await tool.run("acquire", "--one-of=0", "--ttl=1h", "gpu").output
            let half = String(whole.prefix { $0 != " " })
            #expect(try await tool.run("renew", whole).errors == "")
            for words in [["run", "--lease", half, "true"], ["renew", half], ["release", half]] {
                #expect(try await tool.run(words).errors.contains("the second is missing"), "\(words)")
            }
        }
    }

    @Test func `A pool skips a resource with a damaged file, and the doctor reports it`() async throws {
        let holder = try await tool.hold("gpu", "--one-of=1")
        // Writes junk as the lock file of resource 0, whose name is derived from that of resource 1.
        let damage = #"cd "${DLOCK_STORE#file://}/locks" && echo junk > "$(ls *pool*1.lock | sed s/1.lock/0.lock/)""#
        try #require(try await tool.shell(damage).exitCode == 0)
        #expect(try await tool.run("run", "--one-of=0,2", "gpu", "printenv", "DLOCK_RESOURCE").output == "2\n")
        #expect(try await tool.run("run", "--one-of=0", "gpu", "true").errors.contains("is damaged"))
        #expect(try await tool.run("doctor").output.contains("damaged files: 1"))

        let waiter = try tool.request("gpu", ["--one-of=0,1"])
        try await waiter.waitForErrors("waiting")
        try #require(try await tool.shell(#"rm "${DLOCK_STORE#file://}"/locks/*pool*0.lock"#).exitCode == 0)
        for run in [waiter, holder] { try await run.release() }
    }

    /// `flock` on the pool's lock file imitates a process that was stopped while writing it. The waiter cannot read the
    /// pool meanwhile, and must keep trying.
    @Test func `A waiter of a pool outlasts a writer that is stopped`() async throws {
        let holder = try await tool.hold("gpu", "--one-of=0")
        let writer = try tool.startShell(
            #"exec flock "${DLOCK_STORE#file://}/locks/gpu.lock" sh -c 'echo up; read line'"#
        )
        try await writer.waitForOutput("up")
        let waiter = try tool.request("gpu", ["--one-of=1"])
        // Longer than ten failed reads with their pauses, to catch a waiter that gives up after that many.
        try await Task.sleep(for: .seconds(20))
        #expect(waiter.output == "")
        for run in [writer, waiter, holder] { try await run.release() }
    }
}
