import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Checks `dlock run --next`, which queues ahead of all ordinary waiters. Several such runs keep their own order. On
/// files and ZooKeeper it works only for one named resource of a pool (`--one-of`), and is refused otherwise.
///
/// `release()` waits until a run has had the lock and ended, so releasing the runs in turn checks their order.
@Suite(.timeLimit(.minutes(10))) struct NextTests {
    /// Queues an ordinary waiter, and then two with `--next`. Returns them in the order in which they must be served.
    private func queue(_ tool: CommandLineTool, _ option: String) async throws -> [RunningProcess] {
        var runs: [RunningProcess] = []
        for options in [["--label=backlog"], ["--next", "--label=first"], ["--next", "--label=second"]] {
            let run = try tool.request("gpu", [option] + options)
            try await run.waitForErrors("waiting")
            runs.append(run)
        }
        try #require(try await tool.status("gpu").waiters.map(\.label) == ["first", "second", "backlog"])
        #expect(try await tool.run("status", "gpu").output.contains(", with --next, 1 ahead\n"))
        return [runs[1], runs[2], runs[0]]
    }

    /// The stores with detached leases (Redis, PostgreSQL and Kubernetes) are also those with `--next` for any lock.
    @Test(arguments: TestedStore.withDetachedLeases)
    func `Runs with --next pass the waiters of a lock, and keep their own order`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let holder = try await tool.hold("gpu", "--next", "--permits=1")
            let runs = try await queue(tool, "--permits=1")
            #expect(try await tool.run("run", "--next", "--permits=2", "gpu", "true").exitCode == 64)
            for run in [holder] + runs { try await run.release() }
        }
    }

    /// The holder offers to yield, which shows as a holder of the internal lock `gpu:pool:,yield`, but it ignores the
    /// signal. The ordinary waiter has asked it to yield, and so is the first in the queue of the resource too. A drain
    /// is a run without `--one-of`, which needs the whole pool; it must find the pool busy (exit code 75).
    @Test(arguments: TestedStore.allCases)
    func `Runs with --next pass the waiters of a pool, and a drain sees them`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let script = "trap : USR1; echo up; until read line; do sleep 0.1; done"
            let holder = try tool.start("run", "--one-of=2", "--yield-signal=USR1", "gpu", "sh", "-c", script)
            try await tool.waitUntil("gpu:pool:,yield", holders: 1)
            let runs = try await queue(tool, "--one-of=2")
            try await holder.release()
            try await runs[0].waitForOutput("\n")
            #expect(try await tool.status("gpu").holders.map(\.label) == ["first"])
            #expect(try await tool.run("run", "--no-wait", "gpu", "true").exitCode == 75)
            for run in runs { try await run.release() }
        }
    }

    @Test(arguments: [
        ("--exclusive", "outside a pool; use a pool of one resource for all jobs"),
        ("--one-of=0,1", "exactly one resource"),
    ])
    func `--next is refused where the store cannot support it`(option: String, reason: String) async throws {
        let finished = try await CommandLineTool().run("run", "--next", option, "gpu", "echo", "ran")
        #expect(finished.exitCode != 0 && finished.output == "")
        #expect(finished.errors.contains(reason), "\(finished)")
    }
}
