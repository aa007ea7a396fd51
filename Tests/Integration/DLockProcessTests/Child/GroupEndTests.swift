import Foundation
import SystemCLibrary
import TestSupport
import Testing

@testable import ServerSupport

/// A lock lasts as long as the work: until no process of the group of a command that was ended can act.
@Suite(.timeLimit(.minutes(10))) struct GroupEndTests {
    /// The ways in which a `dlock run` is ended.
    enum Ending: String, CaseIterable, CustomTestStringConvertible {
        case timeout, signalToDLock, signalToGroup, controlC

        var testDescription: String { rawValue }
    }

    private let scratch = TemporaryFolder()
    private let tool = CommandLineTool()

    init() {
        worker(secondsForTerm: 0.2, ignoresTerm: false, named: "polite")
        worker(secondsForTerm: 0, ignoresTerm: true, named: "stubborn")
    }

    /// A pipeline whose first member notes every few milliseconds that it still acts, also while it takes its time to
    /// end.
    private func worker(secondsForTerm: Double, ignoresTerm: Bool, named name: String) {
        let trap =
            ignoresTerm
            ? "signal.SIG_IGN" : "lambda *_: globals().__setitem__('end', time.monotonic() + \(secondsForTerm))"
        let program = """
            import signal, time
            end = time.monotonic() + 900
            for number in (signal.SIGTERM, signal.SIGINT): signal.signal(number, \(trap))
            log = open('\(scratch.file("log"))', 'a', buffering=1)
            while time.monotonic() < end:
                log.write('first\\n')
                time.sleep(0.004)
            """
        scratch.create(name + ".py", program)
        // The shell waits for a pipeline whatever happens, but not for what it has started in the background.
        let job = "python3 \(scratch.file(name + ".py")) " + (ignoresTerm ? "&\nwait\n" : "| cat\n")
        scratch.create(name, job)
    }

    /// Ends one command while another waits for its lock.
    private func round(_ worker: String, _ ending: Ending) async throws {
        try? FileManager.default.removeItem(atPath: scratch.file("log"))
        // A request to end has the same effect on `timeout` as its time limit.
        let limit = ending == .timeout ? "exec timeout 900 " : "exec "
        let run = "run --store \(tool.store) --kill-after 300ms --quiet name -- sh \(scratch.file(worker))"
        let command = "\(limit)\(CommandLineTool.path) \(run)"
        let first =
            ending == .controlC
            ? Task {
                _ = try await TerminalSession.run(
                    ["sh", "-c", command],
                    [.await(scratch.file("second")), .type(TerminalSession.controlC)]
                )
            }
            : Task {
                _ = try await runProgram(["sh", "-c", command]) { pid in
                    guard await eventually({ scratch.contains("second") }) else { return }
                    sendSignal(SIGTERM, to: ending == .signalToGroup ? -pid : pid)
                }
            }
        #expect(await eventually { scratch.contains("log") }, "the first command never ran")
        let note = "echo second >> \(scratch.file("log")); sleep 0.03"
        let second = try tool.start("run", "--quiet", "name", "--", "sh", "-c", note)
        try await tool.waitUntil("name", holders: 1, waiters: 1)
        scratch.create("second")
        try await first.value
        #expect(try await second.finished().exitCode == 0)
        try? FileManager.default.removeItem(atPath: scratch.file("second"))
        let log = scratch.text("log").split(separator: "\n")
        let handOver = try #require(log.firstIndex(of: "second"))
        #expect(!log[handOver...].contains("first"), "the first command went on beside the second")
    }

    @Test(arguments: Ending.allCases)
    func `The next one does not begin beside members that need a while to end`(_ ending: Ending) async throws {
        for _ in 0..<Self.rounds { try await round("polite", ending) }
    }

    @Test(arguments: Ending.allCases)
    func `The next one does not begin beside members that ignore the request to end`(_ ending: Ending) async throws {
        for _ in 0..<Self.rounds { try await round("stubborn", ending) }
    }

    private static let rounds = sized(2, soak: 25)

    @Test(arguments: [("never", ""), ("15m", ", or is killed 15 min after the command")])
    func `Members have as long as the user allows`(_ limit: String, _ end: String) async throws {
        let script = "(trap '' TERM; echo up >&2; read line) | cat"
        let first = try tool.start("run", "--kill-after", limit, "name", "--", "sh", "-c", script)
        try await first.waitForErrors("up\n")
        first.signal(SIGTERM)
        try await first.waitForErrors("still runs")
        let second = try await tool.run("run", "--no-wait", "name", "--", "true")
        #expect(second.exitCode == 75)
        first.send()
        let finished = try await first.finished()
        #expect(finished.exitCode == 143)
        let message = "the command was ended, but part of its process group still runs; the lock lasts until it ends"
        #expect(finished.errors.contains("dlock: \(message)\(end)\n"))
        #expect(try await tool.run("run", "--no-wait", "name", "--", "true").exitCode == 0)
    }

    @Test func `Members are asked to end before they are killed, also if only the command was`() async throws {
        let member = """
            trap 'touch \(scratch.file("cleaned")); exit' TERM
            touch \(scratch.file("log"))
            while :; do sleep 0.02; done
            """
        scratch.create("member", member)
        let script = "echo $$ > \(scratch.file("command")); sh \(scratch.file("member")) | cat; true"
        let holder = try tool.start("run", "--quiet", "name", "--", "sh", "-c", script)
        #expect(await eventually { scratch.contains("log") })
        sendSignal(SIGKILL, to: try #require(scratch.number("command")))
        #expect(try await holder.finished().exitCode == 128 + SIGKILL)
        #expect(scratch.contains("cleaned"))
    }

    @Test func `Processes that a command leaves in the background on purpose run without the lock`() async throws {
        let script = "sleep 900 & echo $! > \(scratch.file("background"))"
        // Not `tool.run`: it ends when all who have got descriptors from it have ended.
        let run = [CommandLineTool.path, "run", "--store", tool.store, "name", "--", "sh", "-c", script]
        #expect(try await runProgram(run).exitCode == 0)
        let background = try #require(scratch.number("background"))
        #expect(!isGone(background))
        #expect(try await tool.run("run", "--no-wait", "name", "--", "true").exitCode == 0)
        sendSignal(SIGKILL, to: background)
    }
}
