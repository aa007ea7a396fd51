import Foundation
import SystemCLibrary
import TestSupport
import Testing

@testable import DLockCommands
@testable import ServerSupport

/// Checks which processes `dlock run` ends when its command has to end. These are the command's work: its process
/// group, and its descendants in other groups or sessions. The next holder must not begin while one of them lives, and
/// no other process, such as a daemon that has detached itself, may be touched.
///
/// The guard is a second child of `dlock`, which kills the work and then releases the lock if `dlock` dies. `send()`
/// writes the line that ends a script's `read line`; `release()` also waits for exit code 0. A trailing `; true` keeps
/// a shell from replacing itself with its last command. In `ps`, state Z is a zombie and T is stopped.
@Suite(.timeLimit(.minutes(10))) struct WorkTests {
    /// The processes that must end with the command, by name, each with the shell line that starts it. `NOTE name`
    /// stands for a script that writes its pid to the file `name`, and sleeps. The line of "a" also starts "b".
    private static let workers = [
        "member": "sh -c 'NOTE member' &",
        "timeout": "timeout 300 sh -c 'NOTE timeout' &",
        "session": "setsid -w sh -c 'NOTE session' &",
        "job": "bash -c 'set -m; sh -c \"NOTE job\" & wait' &",
        "deep": "timeout 300 sh -c 'timeout 300 sh -c \"NOTE deep\"; true' &",
        "stubborn": "timeout 300 sh -c 'trap \"\" TERM; NOTE stubborn' &",
        "a": "echo a b | xargs -n 1 -P 2 sh -c 'NOTE $0' &",
        "b": "",
    ]
    /// The processes that have left the command by detaching themselves, and must survive it.
    private static let left = [
        "daemon": "(setsid sh -c 'NOTE daemon' &)",
        "nohup": "bash -c 'set -m; nohup sh -c \"NOTE nohup\" >/dev/null 2>&1 &'",
    ]

    private let scratch = TemporaryFolder()
    private let tool = CommandLineTool()

    init() {
        // The scripts are read by a shell, not executed. A fork of this process for another test may have the file open
        // for writing, and executing it would then fail with ETXTBSY.
        let note = "\(scratch.file("note")) "
        let lines = [Self.left, Self.workers].flatMap(\.values).map { $0.replacing("NOTE ", with: "exec sh \(note)") }
        scratch.create("note", "#!/bin/sh\necho $$ > \(scratch.file("$1"))\nexec sleep 300\n")
        scratch.create("script", "#!/bin/sh\n" + lines.joined(separator: "\n") + "\nwait\n")
    }

    private func pids(of processes: [String: String]) throws -> [Int32] {
        try processes.keys.map { try #require(scratch.number($0), "\($0)") }
    }

    private var haveAllBegun: Bool {
        (Array(Self.workers.keys) + Array(Self.left.keys)).allSatisfy { scratch.number($0) != nil }
    }

    /// Runs the next command under the lock, which must see none of these processes alive.
    private func expectEndedForNextHolder(_ workers: [Int32]) async throws {
        let list = workers.map(String.init).joined(separator: ",")
        let next = try await tool.run("run", "--quiet", "name", "--", "ps", "-o", "stat,args", "-p", list)
        let lines = next.output.split(separator: "\n")
        // `ps` fails if it finds no process, so only its heading shows that it has run.
        #expect(lines.first?.hasPrefix("STAT") == true, "\(next.errors)")
        #expect(lines.dropFirst().allSatisfy { $0.hasPrefix("Z") }, "\(next.output)")
    }

    /// Expects that the detached processes still live, and kills them to clean up.
    private func expectLeftAlone() async throws {
        for (name, _) in Self.left {
            let pid = try #require(scratch.number(name))
            #expect(!isGone(pid), "\(name) had left the command")
            sendSignal(SIGKILL, to: pid)
        }
    }

    @Test(arguments: [SIGTERM, SIGKILL])
    func `The next holder begins only when all processes of the command have ended`(_ signal: Int32) async throws {
        let holder = try tool.start("run", "--kill-after", "200ms", "name", "--", "sh", scratch.file("script"))
        #expect(await eventually { haveAllBegun })
        let workers = try pids(of: Self.workers)
        holder.signal(signal)
        try await expectEndedForNextHolder(workers)
        try await expectLeftAlone()
        _ = try await holder.finished()
    }

    @Test(arguments: [SIGTERM, SIGKILL, SIGALRM, SIGUSR1])
    func `The next holder waits for what is left of a command that has died of a signal`(_ signal: Int32) async throws {
        let holder = try tool.start("run", "--kill-after", "200ms", "name", "--", "sh", scratch.file("script"))
        #expect(await eventually { haveAllBegun })
        // Once its parent is dead, the worker with its own session cannot be told from a daemon.
        let session = try #require(scratch.number("session"))
        let workers = try pids(of: Self.workers).filter { $0 != session }
        for child in children(of: holder.processID) where await commandLine(of: child) != "lock-guard" {
            sendSignal(signal, to: child)
        }
        try await expectEndedForNextHolder(workers)
        sendSignal(SIGKILL, to: session)
        try await expectLeftAlone()
        #expect(try await holder.finished().exitCode == 128 + signal)
    }

    /// Calls the supervisor of `dlock run` directly, with the orders that a loss sends. The "stubborn" worker ignores
    /// TERM.
    @Test(arguments: [ChildOrder.terminate, .kill])
    func `All processes of a command end when the lock is lost`(_ order: ChildOrder) async throws {
        let (orders, holder) = AsyncStream.makeStream(of: ChildOrder.self)
        async let exit = supervise(["sh", ByteString(scratch.file("script"))], environment: .inherited, orders: orders)
        #expect(await eventually { haveAllBegun })
        holder.yield(order)
        if order == .terminate {
            let willing = try pids(of: Self.workers.filter { $0.key != "stubborn" })
            #expect(await eventually { areGone(willing) })
            holder.yield(.kill)
        }
        _ = try await exit
        let workers = try pids(of: Self.workers)
        #expect(areGone(workers))
        try await expectLeftAlone()
    }

    /// A program that starts others all the time, most of them in sessions of their own, and ends after five minutes at
    /// the latest. Its first argument is a file that it creates once the tree has grown; the path also identifies its
    /// processes in `ps`.
    private static let forker = """
        import random, subprocess, sys, time
        depth, children, end = int(sys.argv[2]), [], time.monotonic() + 300
        while time.monotonic() < end:
            if depth < 2 and len(children) < 4:
                command = ["python3", sys.argv[0], sys.argv[1], str(depth + 1)]
                children.append(subprocess.Popen(command, start_new_session=random.random() < 0.7))
                if len(children) == 4 and depth == 1: open(sys.argv[1], "w").close()
            children = [child for child in children if child.poll() is None]
            if depth == 2 and random.random() < 0.2: sys.exit()
            time.sleep(0.01)
        """

    /// Each round is a case of its own, since the time limit is for one case.
    @Test(arguments: [SIGTERM, SIGKILL], 0..<sized(1, soak: 25))
    func `A command that forks all the time leaves nothing behind`(_ signal: Int32, _ round: Int) async throws {
        scratch.create("forker", Self.forker)
        let mark = scratch.file("mark")
        let holder = try tool.start("run", "--quiet", "name", "--", "python3", scratch.file("forker"), mark, "0")
        #expect(await eventually { scratch.contains("mark") })
        holder.signal(signal)
        let next = try await tool.run("run", "--quiet", "name", "--", "ps", "-A", "-o", "stat=,pid=,args=")
        #expect(next.exitCode == 0, "\(next.errors)")
        let left = next.output.split(separator: "\n").filter { $0.contains(mark) && !$0.hasPrefix("Z") }
        // The first dlock may still be running, since it releases the lock before it exits.
        #expect(left.allSatisfy { $0.contains(CommandLineTool.path) }, "\(left)")
        _ = try await holder.finished()
    }

    @Test func `A worker in a group of its own is asked to end before it is killed`() async throws {
        let cleaning =
            "trap \"touch \(scratch.file("cleaned")); exit\" TERM; touch \(scratch.file("ready")); while :; do sleep 0.02; done"
        let holder = try tool.start("run", "name", "--", "sh", "-c", "timeout 300 sh -c '\(cleaning)'; true")
        #expect(await eventually { scratch.contains("ready") })
        holder.signal(SIGTERM)
        #expect(try await holder.finished().exitCode == 128 + SIGTERM)
        #expect(scratch.contains("cleaned"))
    }

    /// The waiter makes `dlock` end the replaceable run, with KILL due in five minutes. TERM kills the inner shell,
    /// which orphans the worker in the process group of `timeout`. The orphan needs its own TERM to clean up before
    /// KILL.
    @Test func `Before a planned KILL, an orphan is asked to end while the command still runs`() async throws {
        let parent = "timeout 300 sh \(scratch.file("note")) worker; true"
        let script = "trap : TERM; sh -c '\(parent)'; read line"
        let holder = try tool.start("run", "--replaceable", "--kill-after=5m", "name", "--", "sh", "-c", script)
        let worker = try await scratch.awaitNumber("worker")
        let waiter = try tool.start("run", "name", "--", "true")
        #expect(await eventually { isGone(worker) })
        try await holder.release()
        #expect(try await waiter.finished().exitCode == 0)
    }

    /// The same orphan, but no KILL is planned while the command runs. `dlock` then sends no early TERM, since many
    /// programs take a second one to mean "end at once".
    @Test func `After a forwarded TERM, an orphan is left to the command while that runs`() async throws {
        let parent = "timeout 300 sh \(scratch.file("note")) worker; true"
        let script = "trap : TERM; sh -c '\(parent)'; sleep 0.5; echo orphaned; read line"
        let holder = try tool.start("run", "name", "--", "sh", "-c", script)
        let worker = try await scratch.awaitNumber("worker")
        holder.signal(SIGTERM)
        try await holder.waitForOutput("orphaned")
        #expect(!isGone(worker))
        try await holder.release()
        #expect(isGone(worker))
    }

    /// The program stops itself again in its TERM handler, as runuser does if it was paused together with its child. It
    /// can clean up only if `dlock` sends CONT once more.
    @Test func `A paused program of a script that stops once more after TERM is continued`() async throws {
        let lines = [
            "trap 'kill -STOP $$; echo cleaned' TERM", "echo $$ > \(scratch.file("paused"))", "kill -STOP $$", ":",
        ]
        let wrapper = scratch.create("wrapper", lines.joined(separator: "\n"))
        let holder = try tool.start("run", "name", "--", "sh", "-c", "trap : TERM; sh \(wrapper); true")
        _ = try await scratch.awaitNumber("paused")
        #expect(await eventually { scratch.state("paused") == "T" })
        holder.signal(SIGTERM)
        #expect(try await holder.finished().output == "cleaned\n")
    }

    /// The outer `dlock` must leave the worker to the inner one, whether that is its child (`exec`) or runs below a
    /// shell. The worker prints "asked" for each TERM. `-k never` rules out KILL.
    @Test(arguments: ["exec", ""])
    func `A program in the script of an inner dlock gets TERM once`(_ prefix: String) async throws {
        let worker = scratch.create("worker", "sleep 300 & trap 'echo asked' TERM; echo up; wait; read line")
        let inner = "\(prefix) dlock run -k never inner -c 'sh \(worker); true'; true"
        let holder = try tool.startShell("exec dlock run -k never outer -c \"\(inner)\"")
        try await holder.waitForOutput("up")
        holder.signal(SIGTERM)
        // This message comes a second after the command's end, which leaves time for a wrong second TERM.
        try await holder.waitForErrors("part of its process group still runs")
        holder.send()
        #expect(try await holder.finished().output == "up\nasked\n")
    }

    /// The inner guard has to release the inner lock. While it is stopped, the outer lock must stay busy (exit code
    /// 75).
    @Test func `The lock of an outer dlock lasts until the guard of the inner one has done its work`() async throws {
        let script = "echo $PPID > \(scratch.file("inner")); echo $$ > \(scratch.file("command")); exec sleep 300"
        let outer = try tool.start("run", "outer", "--", CommandLineTool.path, "run", "inner", "--", "sh", "-c", script)
        let (inside, command) = (try await scratch.awaitNumber("inner"), try await scratch.awaitNumber("command"))
        let guardian = try #require(children(of: inside).first { $0 != command })
        sendSignal(SIGSTOP, to: guardian)
        outer.signal(SIGKILL)
        #expect(await eventually { isGone(command) })
        #expect(try await tool.run("run", "--no-wait", "outer", "--", "true").exitCode == 75)
        sendSignal(SIGCONT, to: guardian)
        #expect(try await tool.run("run", "outer", "--", "true").exitCode == 0)
    }

    @Test(arguments: [true, false])
    func `When dlock and its guard are both killed the whole group dies`(_ guardFirst: Bool) async throws {
        let script = "sh -c 'echo $$ > \(scratch.file("member")); exec sleep 300' | cat"
        let holder = try tool.start("run", "name", "--", "sh", "-c", script)
        let member = try await scratch.awaitNumber("member")
        // The command and the guard. `member` is a further process in the command's process group.
        let group = children(of: holder.processID)
        var guardian: Int32?
        for pid in group where await commandLine(of: pid) == "lock-guard" { guardian = pid }
        let both = [try #require(guardian), holder.processID]
        for pid in guardFirst ? both : both.reversed() { sendSignal(SIGKILL, to: pid) }
        #expect(await eventually { isGone(member) })
    }

    /// The command line of a process. That of the guard is `lock-guard`, so that users who search for `dlock` or for
    /// the name of a lock do not find it.
    private func commandLine(of pid: Int32) async -> String {
        let output = try? await runProgram(["ps", "-o", "args=", "-p", "\(pid)"]).output
        return output?.trimmingCharacters(in: .whitespacesAndNewlines) ?? ""
    }
}
