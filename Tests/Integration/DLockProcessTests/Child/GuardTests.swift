import SystemCLibrary
import Testing

@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// The guard acts when `dlock` itself cannot.
@Suite(.timeLimit(.minutes(10))) struct GuardTests {
    private let scratch = TemporaryFolder()
    private let tool = CommandLineTool()

    /// Starts a command that notes its number.
    private func start(_ options: [String], script: String = "exec sleep 900") async throws -> (RunningProcess, Int32) {
        let note = "echo $$ > \(scratch.file("command")); \(script)"
        let process = try tool.start(["run"] + options + ["name", "--", "sh", "-c", note])
        return (process, try await scratch.awaitNumber("command"))
    }

    @Test func `The time to hold is kept while dlock is stopped`() async throws {
        // Not to be ended by a request: the guard has to kill it. The test must stop dlock within these 10 s.
        let (process, command) = try await start(["--hold-at-most", "10s"], script: "trap '' TERM; exec sleep 900")
        process.signal(SIGSTOP)
        #expect(await eventually { isGone(command) })
        // The lock has not been given away: its holder lives, and says so when it goes on.
        #expect(try await tool.run("run", "--no-wait", "name", "--", "true").exitCode == 75)
        process.signal(SIGCONT)
        let finished = try await process.finished()
        #expect(finished.exitCode == 80)
        #expect(finished.errors.contains("--hold-at-most"))
    }

    @Test func `A command is asked to end before the guard kills it`() async throws {
        let script = "trap 'touch \(scratch.file("asked")); exit 0' TERM; while :; do sleep 0.02; done"
        // The shortest time that leaves the command the whole 5 s between TERM and KILL.
        let (process, command) = try await start(["--hold-at-most", "15s"], script: script)
        process.signal(SIGSTOP)
        #expect(await eventually { isGone(command) })
        #expect(scratch.contains("asked"))
        process.signal(SIGCONT)
        _ = try await process.finished()
    }

    @Test func `A lock whose dlock was killed is free once the group is gone`() async throws {
        let script = "(trap '' TERM INT HUP; echo $$ > \(scratch.file("member")); sleep 900 | cat) & wait"
        let (process, command) = try await start([], script: script)
        process.signal(SIGKILL)
        let next = try await tool.run("run", "name", "--", "sh", "-c", "ps -o stat= -p \(command) || echo none")
        #expect(next.exitCode == 0)
        #expect(["none", "Z"].contains { next.output.hasPrefix($0) }, "\(next.output)")
    }

    /// Waits for the lock on a server, and expects that `command` has ended by then.
    private func expectNextRun(on store: String, after command: Int32) async throws {
        let script = "ps -o stat= -p \(command) || echo none"
        let next = try await tool.run("run", "--store", store, "name", "--", "sh", "-c", script)
        #expect(["none", "Z"].contains { next.output.hasPrefix($0) }, "\(next)")
    }

    @Test(arguments: TestedStore.servers)
    func `On a server the guard gives the lock back`(_ store: TestedStore) async throws {
        try await store.withServer(.direct) { target in
            let url = try target.tool(ClientOptions(lease: longLease)).store
            let (holder, command) = try await start(["--store", url, "--ttl", "10m"])
            holder.signal(SIGKILL)
            try await expectNextRun(on: url, after: command)
        }
    }

    @Test func `Without its guard a lock on Redis is free when its lease ends`() async throws {
        try await TestRedisServer.with { server in
            let (holder, command) = try await start(["--store", server.url, "--ttl", "8s"])
            for pid in children(of: holder.processID) where pid != command { sendSignal(SIGKILL, to: pid) }
            holder.signal(SIGKILL)
            let remaining = try await server.command(["PTTL", "name"]).number
            #expect(try #require(remaining) <= 8_000)
            try await expectNextRun(on: server.url, after: command)
        }
    }

    @Test func `A command on Redis is dead before the lease of a stopped dlock ends`() async throws {
        try await TestRedisServer.with { server in
            let options = ["--store", server.url, "--ttl", "8s"]
            let (holder, command) = try await start(options, script: "trap '' TERM; exec sleep 900")
            holder.signal(SIGSTOP)
            let next = try await tool.run(["run"] + options + ["name", "--", "ps", "-o", "stat=", "-p", "\(command)"])
            #expect(next.output.hasPrefix("Z"), "\(next.output)")
            holder.signal(SIGCONT)
            #expect(try await holder.finished().exitCode == 80)
        }
    }

    @Test(.enabled(if: Namespaces.areAllowed, "needs root, and a kernel that lets it make mount namespaces"))
    func `A member that the guard cannot see is alive`() async throws {
        // As under sudo: a member of the group that runs as root, below a /proc that hides it, while dlock and the
        // guard run as nobody.
        let folder = scratch.file("shared")
        let script = """
            mount -t proc -o hidepid=2 proc /proc || exit 70
            mkdir -m 711 \(folder) && mkdir -m 700 \(folder)/locks && chown 65534 \(folder)/locks
            cp /usr/bin/perl \(folder)/perl && chmod 4755 \(folder)/perl
            nobody="setpriv --reuid 65534 --regid 65534 --clear-groups \(CommandLineTool.path) run --store \(folder)/locks"
            note='use POSIX; POSIX::setuid(0); open(F, ">", "\(folder)/member"); close(F); sleep 1 while -e "\(folder)/member"'
            $nobody name -- \(folder)/perl -e "$note" & first=$!
            while ! test -e \(folder)/member; do kill -0 $first || exit 71; sleep 0.02; done
            kill -KILL $first; sleep 0.5
            $nobody --no-wait name -- true; echo "while it lives: $?"
            rm \(folder)/member
            $nobody --wait \(waitTimeoutSeconds) name -- true; echo "afterwards: $?"
            """
        _ = chmod(scratch.path, 0o711)
        let result = try await runProgram(["unshare", "--mount", "sh", "-c", script])
        #expect(result.output == "while it lives: 75\nafterwards: 0\n", "exit code \(result.exitCode)")
    }

    @Test(.enabled(if: Namespaces.areAllowed, "needs root, and a kernel that lets it make process namespaces"))
    func `A guard that was stopped does not kill a group that has got the number of its own`() async throws {
        let script = """
            \(CommandLineTool.path) run --store \(tool.store) name -- sleep 900 & first=$!
            until guard=$(pgrep lock-guard) && command=$(pgrep -x sleep); do sleep 0.02; done
            kill -STOP $guard; kill -KILL $first; wait $first 2>/dev/null; kill -KILL $command
            while kill -0 $command 2>/dev/null; do sleep 0.02; done
            echo $((command - 1)) > /proc/sys/kernel/ns_last_pid
            setsid sleep 900 & stranger=$!
            test $stranger = $command || exit 71
            sleep 0.1; kill -CONT $guard
            while pgrep lock-guard > /dev/null; do sleep 0.02; done
            kill -0 $stranger && echo alive
            kill -KILL $stranger
            """
        let result = try await runProgram(["unshare", "--pid", "--fork", "--mount-proc", "sh", "-c", script])
        #expect(result.output == "alive\n", "exit code \(result.exitCode)")
    }
}
