import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Checks pools on the command line. `dlock run --one-of LIST NAME` takes one resource of the list, or `--count` of
/// them, and passes it in `DLOCK_RESOURCE`. No two commands may have the same resource at once.
///
/// Each resource is an internal lock `NAME:pool:RESOURCE`. `release()` sends a run its line, and waits for exit code 0.
/// Exit code 64 is a usage error, 75 a busy lock, and 80 a lost one.
@Suite(.timeLimit(.minutes(10))) struct PoolTests {
    private let tool = CommandLineTool()

    /// Starts a command that writes its resource and token, and ends when it is sent a line.
    private func request(_ tool: CommandLineTool, _ list: String, _ label: String, count: Int = 1) throws
        -> RunningProcess
    {
        let options = ["--ttl", "10m", "--label", label, "--one-of", list, "--count", "\(count)"]
        return try tool.start(
            ["run"] + options + ["gpu", "sh", "-c", "echo $DLOCK_NAME $DLOCK_RESOURCE $DLOCK_TOKEN; read line"]
        )
    }

    @Test(arguments: TestedStore.allCases)
    func `Commands get their own resources, also after kills and with another list`(_ store: TestedStore) async throws {
        try await store.with { tool in
            var runs: [RunningProcess] = []
            for (number, list) in ["0, 1", "0,1", "0,1", "1,0"].enumerated() {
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

            // Resource 2 is on no waiter's list, so this run passes both waiters.
            let next = try request(tool, "1,2,0", "job4")
            try await next.waitForOutput("gpu 2 ")
            runs[2].signal(SIGKILL)
            try await tool.waitUntil("gpu", waiters: 1)
            runs[1].signal(SIGKILL)
            try await runs[3].waitForOutput("gpu 1 ")
            for run in [runs[0], runs[3], next] { try await run.release() }
            try await waitUntil("an empty list") { try await tool.run("list").output == "" }
        }
    }

    /// A stopped waiter blocks those behind it: here the last one, although resource 1 is free. Redis and PostgreSQL
    /// drop such a waiter by themselves.
    @Test(arguments: [TestedStore.folder, .zookeeper])
    func `An operator removes a paused waiter, which queues again when it continues`(_ store: TestedStore) async throws
    {
        try await store.with(ClientOptions(lease: longLease)) { tool in
            var runs = [try request(tool, "0", "holder")]
            try await runs[0].waitForOutput("\n")
            for (list, count) in [("0", 1), ("0,1", 2), ("1", 1)] {
                runs.append(try request(tool, list, "waiter", count: count))
                try await runs[runs.count - 1].waitForErrors("waiting")
            }
            #expect(try await tool.run("status", "gpu").output.contains(", wants 2 of 0,1, 1 ahead\n"))
            let owner = try #require(try await tool.status("gpu").waiters[1].owner)
            // Tries again if the waiter was stopped in the middle of reading a lock file, which makes `status` fail.
            try await waitUntil("a pause") {
                runs[2].signal(SIGSTOP)
                guard processState(runs[2].processID) == "T" else { return false }
                if try await tool.run("status", "gpu").exitCode == 0 { return true }
                runs[2].signal(SIGCONT)
                return false
            }
            let status = try await tool.run("status", "gpu").output
            #expect(status.components(separatedBy: ", paused").count == 2, "\(status)")
            #expect(status.contains("dlock release --force --owner \(owner) gpu\n"), "\(status)")
            #expect(try await tool.run("release", "--force", "--owner", owner, "gpu").output.hasPrefix("removed "))
            try await runs[3].waitForOutput("gpu 1 ")
            runs[2].signal(SIGCONT)
            for index in [3, 0, 1, 2] { try await runs[index].release() }
            #expect(runs[2].output.hasPrefix("gpu 0,1 "))
        }
    }

    /// A reservation is a lease from `dlock acquire`, which outlives that process. A step is a `run --lease` under it.
    @Test(arguments: TestedStore.withDetachedLeases)
    func `A reservation holds its resources across steps`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let repair = try await tool.run("acquire", "--one-of=b", "--ttl=1h", "--label=fan", "--json", "gpu").json()
            #expect(repair["resource"] as? String == "b" && repair["name"] as? String == "gpu")
            let lease = try await tool.run("acquire", "--one-of=c,b,a", "--count=2", "--ttl=2h", "gpu").output
            let holders = try await tool.status("gpu").holders
            try #require(holders.map(\.label) == ["fan", nil, nil])
            let checked = try await tool.run("check", "--json", lease).output
            #expect(checked.components(separatedBy: #""resource""#).count == 3)
            var tokens: [UInt64] = []
            for name in ["c", "a"] { tokens += try await tool.status("gpu:pool:\(name)").holders.compactMap(\.token) }
            let script = "echo $DLOCK_NAME $DLOCK_RESOURCE $DLOCK_TOKEN $DLOCK_TOKENS $DLOCK_ALSO_TOKENS"
            let step = try await tool.run("run", "--lease", lease, "sh", "-c", script)
            #expect(step.output == "gpu c,a \(tokens[0]) \(tokens[0]),\(tokens[1])\n" && step.errors == "")
            let waiter = try request(tool, "a,b,c", "all", count: 3)
            try await tool.waitUntil("gpu", holders: 3, waiters: 1)
            #expect(try await tool.run("release", lease, repair["lease"] as? String ?? "").exitCode == 0)
            try await waiter.release()
            #expect(waiter.output.hasPrefix("gpu a,b,c "))
        }
    }

    /// A holder with `--yield-signal` gets that signal when a waiter needs its resource. The other two must go on.
    @Test(arguments: TestedStore.representative)
    func `One waiter makes one holder yield`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let script = "trap exit USR1; echo up; while :; do sleep 0.2; done"
            let holders = try (0..<3).map {
                try tool.start(
                    "run",
                    "--yield-signal=USR1",
                    "--one-of=\($0)",
                    "gpu",
                    "sh",
                    "-c",
                    $0 < 2 ? script : "echo up; read x"
                )
            }
            for holder in holders { try await holder.waitForOutput("up") }
            #expect(try await tool.run("run", "--one-of=0,1,2", "gpu", "true").exitCode == 0)
            #expect(try await tool.status("gpu").holders.count == 2)
            for holder in holders where !isGone(holder.processID) { holder.signal(SIGTERM) }
            for holder in holders { _ = try await holder.finished() }
        }
    }

    /// The holder takes the resource's internal lock directly, so the pool shows no holder, and `dlock` warns of that.
    @Test func `A pool with only waiters is not free`() async throws {
        let (repair, waiter) = (try await tool.hold("gpu:pool:0"), try request(tool, "0", "job"))
        try await tool.waitUntil("gpu", waiters: 1)
        #expect(repair.errors.contains("use --next --one-of 0 gpu"))
        #expect(try await tool.run("status", "gpu").output.hasPrefix("gpu: 0 resources taken, 1 waiting\n"))
        #expect(try await tool.run("wait", "--no-wait", "gpu").exitCode == 75)
        let watch = try tool.start("watch", "--json", "--changes=2", "gpu")
        try await watch.waitForLines(1)
        try await repair.release()
        #expect(try await watch.finished().jsonLines().map { $0["event"] as? String } == ["waiting", "acquired"])
        try await waiter.release()
    }

    @Test func `A nested pool request that cannot be served is advised to use --count`() async throws {
        let job = try tool.startShell("exec dlock run --one-of 0,1 --count 2 gpu -- dlock run --one-of 0 gpu -- true")
        try await job.waitForErrors("request all resources at once, with --count")
        job.signal(SIGTERM)
        _ = try await job.finished()
    }

    @Test(arguments: ["a\nb\n", "\u{FEFF}a\r\nb\r\n", "a,b,", "a,\nb,\n"])
    func `Line ends separate the resources of --one-of, as commas do`(_ list: String) async throws {
        let finished = try await tool.run(
            "run",
            "--one-of",
            list,
            "--count=2",
            "--pick=random",
            "gpu",
            "printenv",
            "DLOCK_RESOURCE"
        )
        #expect(finished.output == "a,b\n" && finished.errors == "")
    }

    @Test(arguments: ["0 1", "0-3", "{0..3}", "0;1", "[0]", "$GPUS"])
    func `A --one-of list in another notation counts as one resource, with a warning`(_ list: String) async throws {
        let finished = try await tool.run("run", "--one-of", list, "gpu", "printenv", "DLOCK_RESOURCE")
        #expect(finished.output == list + "\n" && finished.errors.contains("as the name of one resource"))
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

    @Test(arguments: [
        [""], ["0,,1"], ["0,0"], ["0", "--permits", "2"], ["0", "--also", "b"], ["0", "--slot", "v1"],
        ["0,1", "--count", "3"], ["0", "--count", "0"],
    ])
    func `A bad list or combination of options for --one-of is a usage error`(_ words: [String]) async throws {
        let finished = try await tool.run(["run", "--one-of"] + words + ["gpu", "--", "echo", "ran"])
        #expect(finished.exitCode == 64 && finished.output == "" && finished.errors.hasPrefix("dlock: --one-of"))
    }
}
