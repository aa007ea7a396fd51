import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Checks locks that span the steps of a pipeline. `dlock acquire` prints a detached lease: a text for a lock that
/// outlives the process. A step, `dlock run --lease`, renews it while a command runs, and must never release it. With
/// `--also`, `acquire` takes several locks, all or none, and prints a lease for each.
///
/// A lease has the form `lease1:OWNER:TOKEN:TTL:MODE:NAME`. Exit code 64 is a usage error, 69 an unreachable store, 75
/// a busy lock or a timeout, and 80 a lease that has ended.
@Suite(.timeLimit(.minutes(10))) struct StepTests {
    private static let stores = TestedStore.withDetachedLeases

    private func acquire(_ tool: CommandLineTool, _ words: String...) async throws -> String {
        let finished = try await tool.run(["acquire"] + words)
        try #require(finished.exitCode == 0, "\(finished)")
        return finished.output
    }

    private func remaining(_ tool: CommandLineTool, _ lease: String) async throws -> Double {
        try #require(try await tool.run("check", "--json", lease).json()["remaining_seconds"] as? Double)
    }

    @Test(arguments: stores)
    func `Steps run under two leases of 30 days, which stay held`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let leases = try await acquire(tool, "--ttl", "30d", "--also", "db", "web")
            let lines = leases.split(separator: "\n").map { $0.split(separator: ":").map(String.init) }
            #expect(lines.map(\.last) == ["web", "db"])
            let script = """
                dlock run --lease "$L" -- sh -c 'echo $DLOCK_NAME $DLOCK_TOKEN $DLOCK_ALSO_TOKENS'
                dlock run --lease $L -q dlock status --inside db; echo $?
                dlock run --lease "$L" -c 'exit 3'; echo $?
                dlock run --lease "$L" -- no-such-command 2>/dev/null; echo $?
                dlock renew "$L" && dlock check $L | grep -c 'held for another 29 d'
                """
            let finished = try await tool.shell(script, environment: ["L": leases])
            #expect(finished.output == "web \(lines[0][2]) \(lines[1][2])\n0\n3\n127\n2\n", "\(finished)")
            #expect(finished.errors == "")
            // The grant of a waiter is another path in the store.
            let next = try tool.start("acquire", "--ttl", "30d", "db")
            try await tool.waitUntil("db", waiters: 1)
            #expect(try await tool.run("release", leases).exitCode == 0)
            #expect(try await remaining(tool, next.finished().output) > 29 * 86_400)
            let shortest = store == .kubernetes ? "1 s" : "100 ms"
            #expect(try await tool.run("acquire", "--ttl", "31d", "x").errors.contains("from \(shortest) to 30 d"))
        }
    }

    @Test(arguments: stores)
    func `A step renews its lease, and ends when another process releases it`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let lease = try await acquire(tool, "--ttl", "1d", "deploy")
            let step = try tool.start("run", "--lease", lease, "--", "sh", "-c", "echo up; sleep 600")
            try await step.waitForOutput("up")
            #expect(try await tool.run("renew", "--ttl", "1h", lease).exitCode == 0)
            // The step's next renewal restores the TTL of one day (86,400 s).
            try await waitUntil("a renewal") { try await remaining(tool, lease) > 80_000 }
            #expect(try await tool.run("release", lease).exitCode == 0)
            #expect(try await step.finished().exitCode == 80)
            let late = try await tool.run("run", "--lease", lease, "--", "echo", "ran")
            #expect(
                late.exitCode == 80 && late.output == "" && late.errors.contains("or it belongs to a store other than")
            )
        }
    }

    @Test(arguments: [SIGTERM, SIGKILL])
    func `A signal ends the step, and leaves the lease held`(_ signal: Int32) async throws {
        try await TestedStore.redis.with { tool in
            let lease = try await acquire(tool, "--ttl", "10m", "deploy")
            let step = try tool.start("run", "--lease", lease, "--", "sh", "-c", "echo up; exec sleep 600")
            try await step.waitForOutput("up")
            // The command, and the guard: the watchdog that releases the lock of a killed `dlock`, except in a step.
            let processes = children(of: step.processID)
            #expect(processes.count == 2)
            step.signal(signal)
            #expect(try await step.finished().exitCode == 128 + signal)
            try await waitUntil("the end of the command and its guard") { areGone(processes) }
            #expect(try await tool.run("check", lease).exitCode == 0)
        }
    }

    /// The step's command kills itself (137). `sleep` shares a process group with `dlock`, and must live until the
    /// script's own TERM (143).
    @Test func `A step that is killed takes no other process of the pipeline along`() async throws {
        try await TestedStore.redis.with { tool in
            let script = """
                setsid -w sh -c 'sleep 600 & dlock run --lease "$L" -c "kill -9 \\$\\$"; echo $?; kill $!; wait $!; echo $?'
                """
            let finished = try await tool.shell(script, environment: ["L": acquire(tool, "--ttl", "10m", "x")])
            #expect(finished.output == "137\n143\n", "\(finished)")
        }
    }

    @Test func `Each lease is handled although one has ended, and a clean-up step succeeds`() async throws {
        try await TestedStore.redis.with { tool in
            let names = (0..<70).flatMap { ["--also", "n\($0)"] }
            let leases = try await tool.run(["acquire", "--ttl", "10m"] + names + ["x"]).output
                .split(separator: "\n").map(String.init)
            #expect(try await tool.run("release", leases[0]).exitCode == 0)
            #expect(try await tool.run(["renew", "--ttl", "2h"] + leases).exitCode == 80)
            #expect(try await remaining(tool, leases[70]) > 3_600)
            let checked = try await tool.run(["check"] + leases)
            #expect(checked.exitCode == 80 && checked.output.split(separator: "\n").count == 70)
            for words in [[], [""], ["\n"], leases + [""], leases] {
                let finished = try await tool.run(["release", "--if-held"] + words)
                #expect(finished.exitCode == 0 && finished.errors == "")
            }
            #expect(try await tool.run("list").output == "")
            let away = "redis://127.0.0.1:\(try Descriptors.freePort())?connect-wait=100ms"
            #expect(try await tool.run("release", "--if-held", "--store", away, leases[0]).exitCode == 69)
        }
    }

    @Test func `Several locks are acquired together or not at all, also if dlock is killed`() async throws {
        try await TestedStore.redis.with { tool in
            let holder = try await tool.hold("b")
            #expect(try await tool.run("acquire", "-n", "--ttl", "30d", "--also", "b", "a").exitCode == 75)
            #expect(try await tool.status("a").held == false)
            let waiter = try tool.start("acquire", "--ttl", "30d", "--also", "b", "a")
            try await tool.waitUntil("b", waiters: 1)
            waiter.signal(SIGKILL)
            try await tool.waitUntil("a", holders: 0)
            try await holder.release()
        }
    }

    @Test(arguments: [
        ("run --lease '' -- true", "the lease is empty"), ("run --lease -- true", "is not a lease"),
        ("run --lease $L deploy -- true", "replaces the name"), ("run --lease $L", "no command was given"),
        ("run --wait 1s --lease $L -- true", "--lease and --wait contradict"),
        ("run --lease $L -- true", "does not support leases without a process"), ("release ''", "the lease is empty"),
        ("release", "missing expected argument"), ("release --if-held deploy", "is not a lease"),
        ("release --if-held --force x", "--if-held is for leases"), ("check \"$L x\"", "is not a lease"),
    ])
    func `A mistake with a lease argument is a usage error that says what to do`(_ line: String, _ text: String)
        async throws
    {
        let lease = "lease1:\(String(repeating: "a", count: 32)):7:1000:x:deploy"
        let finished = try await CommandLineTool().shell("dlock \(line)", environment: ["L": lease])
        #expect(finished.exitCode == 64 && finished.errors.contains(text), "\(finished)")
    }

    /// "db" is taken first. If it had its 14 days at once, a waiter that dies would block it for that long.
    @Test(arguments: stores)
    func `An acquire holds its first lock with an ordinary lease while it waits`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let blocker = try await acquire(tool, "--ttl", "1h", "web")
            let waiter = try tool.start("acquire", "--ttl", "14d", "--also", "db", "web")
            try await tool.waitUntil("web", waiters: 1)
            let holders = try await tool.run("status", "--json", "db").json()["holders"] as? [Finished.Members]
            #expect(try #require(holders?.first?["remaining_seconds"] as? Double) <= 30)
            #expect(try await tool.run("release", blocker).exitCode == 0)
            let lease = try #require(try await waiter.finished().output.split(separator: "\n").last)
            #expect(try await remaining(tool, String(lease)) > 13 * 86_400)
        }
    }

    /// The stopped waiter cannot renew "db", so that lock expires; `dlock wait` returns once it is free.
    @Test func `An acquire queues again if its first lock expires while it waits`() async throws {
        try await TestedStore.redis.with { tool in
            let blocker = try await acquire(tool, "--ttl", "1h", "web")
            let waiter = try tool.start("acquire", "--ttl", "4s", "--also", "db", "web")
            try await tool.waitUntil("web", waiters: 1)
            waiter.signal(SIGSTOP)
            #expect(try await tool.run("wait", "db").exitCode == 0)
            waiter.signal(SIGCONT)
            #expect(try await tool.run("release", blocker).exitCode == 0)
            let finished = try await waiter.finished()
            #expect(finished.exitCode == 0 && finished.output.split(separator: "\n").count == 2, "\(finished)")
        }
    }

    @Test func `An acquire that has queued again reports its whole wait`() async throws {
        try await TestedStore.redis.with { tool in
            _ = try await acquire(tool, "--ttl", "1h", "web")
            let waiter = try tool.start("acquire", "--ttl", "4s", "--wait", "30s", "--also", "db", "web")
            try await tool.waitUntil("web", waiters: 1)
            waiter.signal(SIGSTOP)
            #expect(try await tool.run("wait", "db").exitCode == 0)
            waiter.signal(SIGCONT)
            let finished = try await waiter.finished()
            let seconds = finished.errors.firstMatch(of: /timed out after (\d+)/).flatMap { Int($0.1) } ?? 0
            #expect(finished.exitCode == 75 && seconds >= 30, "\(finished)")
        }
    }
}
