import Synchronization
import SystemCLibrary
import TestSupport
import Testing

@testable import DLockCommands
@testable import ServerSupport

/// Real children, supervised by the test process, without a terminal and with signals that the test delivers.
@Suite(.timeLimit(.minutes(10))) struct ChildSupervisorTests {
    private let scratch = TemporaryFolder()
    private let signals = SignalSource()

    /// Runs a shell script that is given no orders.
    private func run(_ script: String, mayContinue: Bool = true) async throws -> ChildExit {
        try await supervise(["sh", "-c", ByteString(script)], signals: signals, mayContinue: mayContinue)
    }

    @Test func `Every exit code of the child is reported`() async throws {
        for code in 0...255 as ClosedRange<Int32> {
            #expect(try await run("exit \(code)") == .exited(code))
        }
    }

    @Test func `The signal that killed the child is reported`() async throws {
        let signals = [SIGHUP, SIGINT, SIGQUIT, SIGILL, SIGABRT, SIGFPE, SIGKILL, SIGSEGV, SIGPIPE, SIGALRM, SIGTERM]
        for signal in signals {
            let exit = try await run("ulimit -c 0; kill -\(signal) $$")
            #expect(exit == .signalled(signal))
            #expect(exit.exitCode == 128 + signal)
        }
    }

    @Test func `A missing command differs from one that cannot be executed`() async throws {
        await #expect(throws: ChildLaunchError.notFound(command: "no-such-command")) {
            try await supervise(["no-such-command"])
        }
        await #expect(throws: ChildLaunchError.notFound(command: "/no/such/command")) {
            try await supervise(["/no/such/command"])
        }
        await #expect(throws: ChildLaunchError.notFound(command: "")) { try await supervise([]) }
        await #expect(throws: ChildLaunchError.notExecutable(command: "/etc", errno: EACCES)) {
            try await supervise(["/etc"])
        }
    }

    @Test func `The child gets its environment and arguments unchanged`() async throws {
        let script = ByteString(#"test "$A" = "1=2 ü" -a "$1" = "" -a "$2" = "a b" -a $# = 2"#)
        let environment: ChildEnvironment = ["A": "1=2 ü", "PATH": "/nonexistent::/bin"]
        #expect(try await supervise(["sh", "-c", script, "sh", "", "a b"], environment: environment) == .exited(0))
    }

    @Test func `Bytes that are not UTF-8 reach the child unchanged`() async throws {
        let odd = ByteString([0x61, 0xE9, 0xFF])
        var environment: ChildEnvironment = ["PATH": "/usr/bin:/bin"]
        environment["ODD"] = odd
        let script = ByteString(#"test "$1" = "$(printf 'a\351\377')" -a "$ODD" = "$1""#)
        #expect(try await supervise(["sh", "-c", script, "sh", odd], environment: environment) == .exited(0))
    }

    @Test func `A script without an interpreter line is run by the shell`() async throws {
        let script = ByteString(scratch.file("script"))
        // Written by another process: a fork of this one, for another test, would keep the file open for writing, and a
        // file that is open for writing cannot be executed.
        let writing: ByteString = #"echo 'test "$1" = one && exit 7' > "$0" && chmod 700 "$0""#
        #expect(try await supervise(["sh", "-c", writing, script]) == .exited(0))
        #expect(try await supervise([script, "one"]) == .exited(7))
    }

    @Test func `The child starts with default signal actions, an empty mask and a group of its own`() async throws {
        let script = """
            test "$(ps -o pgid= -p $$ | tr -d ' ')" = "$$" || exit 1
            test -e /proc/self/status || exit 0
            # Signals from 32 on may be reserved by the C library.
            test "$(grep -cE '^Sig(Blk|Ign):.*[08]0{7}$' /proc/self/status)" = 2
            """
        #expect(try await run(script) == .exited(0))
    }

    @Test(arguments: [SIGINT, SIGTERM, SIGHUP, SIGUSR1])
    func `Signals that came before the child are passed on`(signal: Int32) async throws {
        signals.deliver(signal)
        #expect(try await supervise(["sleep", "900"], signals: signals) == .signalled(signal))
        #expect(signals.poll() == nil)
    }

    @Test func `Signals are passed on to the group of a running child`() async throws {
        async let exit = run("trap 'exit 42' USR1; touch \(scratch.file("ready")); while :; do sleep 0.05; done")
        #expect(await eventually { scratch.contains("ready") })
        signals.deliver(SIGWINCH)
        signals.deliver(SIGUSR1)
        #expect(try await exit == .exited(42))
    }

    @Test func `Signals that come after the child's end go to the next consumer`() async throws {
        #expect(try await supervise(["true"], signals: signals) == .exited(0))
        signals.deliver(SIGTERM)
        #expect(await signals.next() == SIGTERM)
    }

    @Test func `A child that another process has stopped stays stopped, and continues on request`() async throws {
        let script = "echo $$ > \(scratch.file("pid")); kill -STOP $$; exit 5"
        async let exit = run(script)
        #expect(await eventually { scratch.state("pid") == "T" })
        let pid = try #require(scratch.number("pid"))
        // The supervisor reports the stop and goes on; a signal shows that it has not continued the child by itself.
        signals.deliver(SIGWINCH)
        #expect(processState(pid) == "T")
        kill(pid, SIGCONT)
        #expect(try await exit == .exited(5))
    }

    @Test func `SIGCONT is not passed on without the lock, though no stop has been reported`() async throws {
        let traps = "trap 'exit 1' CONT; trap 'exit 42' WINCH"
        async let exit = run(
            "\(traps); touch \(scratch.file("ready")); while :; do sleep 0.05; done",
            mayContinue: false
        )
        #expect(await eventually { scratch.contains("ready") })
        signals.deliver(SIGCONT)
        signals.deliver(SIGWINCH)
        #expect(try await exit == .exited(42))
    }

    @Test func `A stopped child whose lock was lost meanwhile is killed`() async throws {
        let script = "echo $$ > \(scratch.file("pid")); kill -STOP $$; exit 5"
        async let exit = run(script, mayContinue: false)
        #expect(await eventually { scratch.state("pid") == "T" })
        // Repeated, because the supervisor may hear of the stop later than the test.
        let isOver = Mutex(false)
        async let nudging: Bool = eventually {
            signals.deliver(SIGCONT)
            return isOver.withLock { $0 }
        }
        let result = try await exit
        isOver.withLock { $0 = true }
        _ = await nudging
        #expect(result == .signalled(SIGKILL))
    }
}
