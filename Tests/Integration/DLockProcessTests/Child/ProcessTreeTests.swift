import DistributedLocks
import LockStores
import SystemCLibrary
import TestSupport
import Testing

@testable import ServerSupport

/// Checks that the work under `dlock run` gets TERM and time to clean up, and is gone before the lock is released,
/// whatever shells and wrappers stand between `dlock` and that work.
///
/// The tests form a table: a row is a way to start the work, and a column is a way to end the command. The rows of a
/// column run at the same time, since they mostly wait. Their processes record their own times and never wait for the
/// test.
@Suite(.timeLimit(.minutes(10)), .enabled(if: geteuid() == 0, "needs root")) struct ProcessTreeTests {
    private struct Row {
        /// Also the name of its lock.
        let name: String
        /// The words after that name.
        let command: String
    }

    private static let rows = [
        Row(name: "program", command: "-- sh work"),
        Row(name: "script", command: "-- sh script sh work"),
        Row(name: "line", command: "-c 'sh work; true'"),
        Row(name: "pipeline", command: "-c 'sh work | cat'"),
        Row(name: "runuser", command: "-- runuser -u nobody -- sh work"),
        Row(name: "su", command: "-- su -s /bin/sh nobody work"),
        Row(name: "su-line", command: "-- su -s /bin/sh -c 'sh work; true' nobody"),
        Row(name: "sudo", command: "-- sudo -u nobody sh work"),
        Row(name: "timeout", command: "-- timeout 300 sh work"),
        Row(name: "make", command: "-- make -s"),
        Row(name: "runuser-in-script", command: "-- sh script runuser -u nobody -- sh work"),
        Row(name: "timeout-in-script", command: "-- sh script timeout 300 sh work"),
    ]

    /// Why the command ends: `dlock` gets TERM, its lease cannot be renewed, its time limit is near, or a waiter
    /// replaces it.
    enum Column: CaseIterable {
        case forwardedTerm, failingRenewals, holdAtMost, replaceable
        /// `dlock` is stopped, so its watchdog process, the guard, enforces `--hold-at-most`.
        case stoppedDLock

        var options: String {
            switch self {
            case .forwardedTerm: "--kill-after never"
            case .replaceable: "--replaceable --kill-after never"
            // The shortest lease that leaves the whole 5 s between TERM and KILL.
            case .failingRenewals: "--ttl 24s"
            case .holdAtMost, .stoppedDLock: "--hold-at-most 14s --kill-after 7s"
            }
        }

        /// A little less than the time from TERM to KILL; `nil` if KILL would not end the run.
        ///
        /// A bound on real time: the work must clean up before a real lease ends.
        var grace: Duration? {
            switch self {
            case .forwardedTerm, .replaceable, .stoppedDLock: nil
            case .failingRenewals: .milliseconds(4_700)
            case .holdAtMost: .milliseconds(6_800)
            }
        }

        /// Whether `dlock` must exit with 80, its code for a lost lock.
        var isLoss: Bool { self != .forwardedTerm && self != .replaceable }
    }

    /// A row whose work has begun.
    private struct Run {
        let name: String
        let process: RunningProcess
        let dlock: Int32
        let work: Int32
    }

    /// Shell code that writes `event=` and the system's uptime in seconds to standard error.
    private static func noting(_ event: String) -> String { "read now idle < /proc/uptime; echo \(event)=$now >&2" }

    /// The script at the bottom of each row. On TERM it records the time as `asked`, and takes 0.5 s to clean up.
    private static let work = """
        exec >&2
        sleep 300 &
        trap 'trap "" TERM; \(noting("asked")); sleep 0.5; echo cleaned; exit' TERM
        echo work=$$
        wait
        """

    private let scratch = TemporaryFolder()

    init() {
        _ = chmod(scratch.path, 0o755)
        _ = chmod(scratch.create("work", Self.work), 0o644)
        scratch.create("script", "\"$@\"\necho finished\n")
        scratch.create("Makefile", "all:\n\tsh work; true\n")
    }

    @Test(arguments: Column.allCases)
    func `A command's processes clean up under the lock, which is free afterwards`(_ column: Column) async throws {
        guard column == .failingRenewals else { return try await check(column, CommandLineTool()) }
        try await TestRedisServer.with { server in
            try await check(column, server.tool) {
                // Renewals need PEXPIRE, so they fail from here on.
                try await server.command(["ACL", "SETUSER", "default", "-pexpire"])
            }
        }
    }

    private func check(_ column: Column, _ tool: CommandLineTool, afterStart: () async throws -> Void = {}) async throws
    {
        let locks = try LockService(url: tool.store)
        try await withThrowingDiscardingTaskGroup { group in
            for row in Self.rows {
                let run = try await start(row, column, tool)
                group.addTask {
                    do {
                        try await end(run, column, tool, locks)
                    } catch {
                        if !isGone(run.dlock) { sendSignal(SIGKILL, to: run.dlock) }
                        Issue.record(error, "\(row.name)")
                    }
                }
            }
            try await afterStart()
        }
        await locks.close()
    }

    private func start(_ row: Row, _ column: Column, _ tool: CommandLineTool) async throws -> Run {
        let line = "echo dlock=$$ >&2; exec dlock run \(column.options) \(row.name) \(row.command)"
        // Without a terminal, which sudo would take over.
        let process = try tool.startShell(
            "cd \(scratch.path) && setsid -w sh -c \"$LINE\"; code=$?; \(Self.noting("ended")); exit $code",
            environment: ["LINE": line, "SHELL": "/bin/sh", "LC_ALL": "C"]
        )
        try await process.waitForErrors("work=")
        return try Run(name: row.name, process: process, dlock: note("dlock", process), work: note("work", process))
    }

    /// The number after `key=` on standard error.
    private func note<Number: LosslessStringConvertible>(_ key: String, _ process: RunningProcess) throws -> Number {
        let errors = process.errors
        let range = try #require(errors.firstRange(of: "\(key)="), "\(errors)")
        let text = errors[range.upperBound...].prefix { !$0.isNewline }
        return try #require(Number(String(text)))
    }

    /// Ends the command as the column says, and checks that the work is gone when the lock is released.
    private func end(_ run: Run, _ column: Column, _ tool: CommandLineTool, _ locks: LockService) async throws {
        var waiter: RunningProcess?
        switch column {
        case .forwardedTerm: sendSignal(SIGTERM, to: run.dlock)
        case .replaceable: waiter = try tool.start("run", run.name, "--", "true")
        case .stoppedDLock: sendSignal(SIGSTOP, to: run.dlock)
        case .failingRenewals, .holdAtMost: break
        }
        try await waitUntil("TERM") { run.process.errors.contains("asked") || isGone(run.work) }
        if column == .stoppedDLock {
            try await waitUntil("the end of the work") { isGone(run.work) }
            sendSignal(SIGCONT, to: run.dlock)
        }
        try await waitUntil("the release") {
            try await Task.sleep(for: .milliseconds(100))
            return try await locks.status(of: run.name).holders.allSatisfy { $0.holder.processID != run.dlock }
        }
        #expect(isGone(run.work), "\(run.name): the work has outlasted the lock")
        try await checkEnd(of: run, column)
        if let waiter { #expect(try await waiter.finished().exitCode == 0, "\(run.name)") }
    }

    private func checkEnd(of run: Run, _ column: Column) async throws {
        let finished = try await run.process.finished()
        let details: Comment = "\(run.name): \(finished.errors)"
        #expect((finished.exitCode == 80) == column.isLoss, details)
        #expect(!finished.errors.contains("may stay locked"), details)
        let asked: Double = try note("asked", run.process)
        let ended: Double = try note("ended", run.process)
        // runuser and su kill their child 2 s after TERM, and say so. After a second TERM they would do it at once.
        let wasKilledByWrapper = finished.errors.contains("...killed.") && ended - asked >= 0.5
        #expect(finished.errors.contains("cleaned") || wasKilledByWrapper, details)
        guard let grace = column.grace else { return }
        #expect(Duration.seconds(ended - asked) < grace, "\(run.name): the lock was kept until KILL")
    }
}
