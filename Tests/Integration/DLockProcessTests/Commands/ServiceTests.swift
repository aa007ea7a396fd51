import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Checks `dlock run` and `dlock lead` between a service manager such as systemd and the service. The command must get
/// its variables and signals as if it ran directly, and no failure may leave the lock held.
///
/// `dlock` has two children: the command, and the guard, which kills the command and releases the lock if `dlock` dies.
/// Exit code 69 is a failure of the store, 74 an unwritable standard output, and 128 + n the end by signal n.
@Suite(.timeLimit(.minutes(10))) struct ServiceTests {
    private let tool = CommandLineTool()

    /// A command ignores socket activation and the watchdog unless these variables have its own pid. `LISTEN_PIDFDID`
    /// cannot be known before the command runs, so it is removed. Variables for another process stay as they are.
    @Test func `LISTEN_PID and WATCHDOG_PID with the pid of dlock are changed to the pid of the command`() async throws
    {
        let show = "sh -c 'echo $LISTEN_PID $WATCHDOG_PID ${LISTEN_PIDFDID-none} $$'"
        let own = "LISTEN_PID=$$ WATCHDOG_PID=$$ LISTEN_PIDFDID=7 exec dlock run x -- \(show)"
        let pids = try await tool.shell(own).output.split(whereSeparator: \.isWhitespace)
        #expect(pids.count == 4 && pids[2] == "none")
        #expect(Set([pids[0], pids[1], pids[3]]).count == 1, "\(pids)")
        let other = try await tool.shell("LISTEN_PID=1 WATCHDOG_PID=2 LISTEN_PIDFDID=7 exec dlock run x -- \(show)")
        #expect(other.output.hasPrefix("1 2 7 "))
    }

    /// systemd signals every process of a service, so `dlock` must not forward its own TERM as well. It recognizes a
    /// service by `INVOCATION_ID`. USR1 makes the script print its count.
    @Test func `A TERM to all processes of a service reaches the command only once`() async throws {
        let script = """
            import os, signal, time
            counts = {signal.SIGTERM: 0, signal.SIGUSR1: 0}
            def note(number, _): counts[number] += 1
            for number in counts: signal.signal(number, note)
            open("\(tool.scratch.file("ready"))", "w").write(f"{os.getpid()}\\n")
            while not counts[signal.SIGUSR1]: time.sleep(0.005)
            print(counts[signal.SIGTERM])
            """
        let service = try tool.start(["run", "x", "--", "python3", "-c", script], environment: ["INVOCATION_ID": "1"])
        #expect(await eventually { tool.scratch.number("ready") != nil })
        let others = children(of: service.processID)
        #expect(others.count == 2)
        // dlock comes last: it waits only a moment for the others to get TERM, and this test may be held up in between.
        for pid in others + [service.processID] { sendSignal(SIGTERM, to: pid) }
        // dlock forwards USR1 after any TERM, so the count is final.
        service.signal(SIGUSR1)
        #expect(try await service.finished().output == "1\n")
    }

    /// systemd sends TERM to the remaining processes when the first process of a service was killed. The guard must
    /// survive it, since the lease would outlast the test.
    @Test func `The lock of a killed dlock is released although all other processes got TERM`() async throws {
        try await TestedStore.redis.with { tool in
            let script = "trap '' TERM; echo up; exec sleep 300"
            let service = try tool.start("run", "--ttl", "10m", "x", "--", "sh", "-c", script)
            try await service.waitForOutput("up\n")
            let others = children(of: service.processID)
            #expect(others.count == 2)
            for pid in others { sendSignal(SIGTERM, to: pid) }
            service.signal(SIGKILL)
            #expect(try await tool.run("run", "x", "--", "true").exitCode == 0)
        }
    }

    @Test func `A HUP to all candidates ends the leader's command, and all of them stay in the election`() async throws
    {
        // The candidates run in sessions of their own, without a terminal. `timeout` ends them even if this test fails.
        let lead = "timeout 600 dlock lead --restart always e -- sh -c 'echo leads; exec sleep 300'"
        // The inner shell turns a signal into 128 + its number, which setsid does not do.
        let script = #"exec setsid -w sh -c "\#(lead); exit \$?""#
        let leader = try tool.startShell(script)
        try await leader.waitForOutput("leads\n")
        let candidate = try tool.startShell(script)
        try await tool.waitUntil("e", holders: 1, waiters: 1)
        let before = try await tool.status("e")
        let pids = (before.holders + before.waiters).compactMap(\.pid)
        // The leader's command does not handle HUP, and dies. The candidate then leads, and the former leader queues
        // again.
        for pid in pids { sendSignal(SIGHUP, to: pid) }
        try await candidate.waitForOutput("leads\n")
        try await leader.waitForErrors("the command has failed with exit code 129; campaigning again")
        try await tool.waitUntil("e", holders: 1, waiters: 1)
        #expect(try await tool.status("e").waiters.first?.pid == pids.first)
        for pid in pids { sendSignal(SIGTERM, to: pid) }
        let ends = [try await leader.finished(), try await candidate.finished()]
        #expect(ends.map(\.exitCode) == [143, 143])
    }

    @Test func `A closed standard output is an error, and keeps no lock`() async throws {
        #expect(try await tool.shell("dlock status x >&-").exitCode == 74)
        try await TestedStore.redis.with { tool in
            let acquired = try await tool.shell("dlock acquire --ttl 60s x >&-")
            #expect(acquired.exitCode == 74)
            let status = try await tool.run("status", "x")
            #expect(status.output == "x: free\n")
        }
    }

    @Test func `A file size limit is reported as an error of the store`() async throws {
        let finished = try await tool.shell("ulimit -c 0; ulimit -f 1; dlock run x -- true")
        #expect(finished.exitCode == 69)
        #expect(finished.errors.contains("File too large"), "\(finished.errors)")
    }

    @Test func `A missing interpreter is not a missing command`() async throws {
        let path = tool.scratch.file("job")
        for (text, message) in [
            (
                "#!/bin/sh\r\ntrue\r\n",
                "it has Windows line endings (CRLF), so its interpreter would be \"/bin/sh\\u{d}\""
            ),
            ("#! /no/such/shell -e\n", "its interpreter \"/no/such/shell\" was not found"),
        ] {
            // Another process writes the file. A fork of this one, for another test, could keep it open for writing,
            // and it could not be executed then.
            let finished = try await tool.shell(
                "printf %s \"$TEXT\" > '\(path)'; chmod 700 '\(path)'; dlock run x -- '\(path)'",
                environment: ["TEXT": text]
            )
            #expect(finished.exitCode == 127)
            #expect(finished.errors == "dlock: \(path): cannot be executed: \(message)\n")
        }
    }
}
