import DistributedLocks
import DistributedLocksTesting
import Synchronization
import Testing

@testable import DLockCommands

/// What `dlock` shows while it waits for a lock or watches locks: text must fit the terminal, and keep its numbers when
/// it is cut. The last test covers the backoff between restarts of a failing command.
@Suite(.timeLimit(.minutes(10))) struct ScreenTests {
    private let now = UnixTime(microseconds: 1_000_000_000)
    private let plain = Style(forTerminal: false)

    private func status(_ name: String, waiters: Int) throws -> LockStatus {
        let holder = LockStatus.Participant(holder: Holder(host: "web-3", processID: 1), mode: .exclusive)
        return LockStatus(
            name: try LockName(name),
            holders: [holder],
            waiters: Array(repeating: holder, count: waiters)
        )
    }

    @Test func `A text is cut to the width of the terminal`() {
        #expect("twelve signs".fitting(columns: 12) == "twelve signs")
        #expect("twelve signs".fitting(columns: 11) == "twelve sig…")
        #expect("\u{1B}[1mbold\u{1B}[0m".fitting(columns: 4) == "\u{1B}[1mbold\u{1B}[0m")
        #expect("\u{1B}[1mbold\u{1B}[0m".fitting(columns: 3) == "\u{1B}[1mbo…\u{1B}[0m")
        #expect("日本語".fitting(columns: 5) == "日本…")
        #expect("日本語".fitting(columns: 6) == "日本語")
    }

    @Test func `On a narrow terminal the waiting line keeps its short facts`() throws {
        let since = UnixTime(microseconds: now.microseconds - 12_000_000)
        let holder = Holder(
            host: "build-agent-17.example.com",
            processID: 8_123,
            label: "integration-tests",
            heldSince: since
        )
        let contention = Contention(holders: [holder], ahead: 2)
        let line = WaitingLine(isEnabled: true)
        func text(_ name: String, columns: Int) throws -> String {
            line.text(try LockName(name), contention, now: now, style: plain, columns: columns)
        }
        #expect(
            try text("backup", columns: 73)
                == "waiting for \"backup\": 2 ahead of you, held for 12 s by build-agent-17.ex…"
        )
        let long = try text(String(repeating: "n", count: 200), columns: 73)
        #expect(long.contains("…\": 2 ahead of you, held f") && long.count == 73, "\(long)")
    }

    @Test func `Without a terminal the line about a long wait is repeated`() async throws {
        let clock = ManualClock()
        let lines = Mutex<[String]>([])
        let line = WaitingLine(isEnabled: true, clock: clock.leaseClock) { text in lines.withLock { $0.append(text) } }
        let name = try LockName("backup")
        let (end, ender) = AsyncStream.makeStream(of: Void.self)
        let status = try status("backup", waiters: 0)
        async let wait: Void = line.whileWaiting(status: { _ in status }) { onQueued in
            onQueued(name, Contention(holders: status.holders.map(\.holder), ahead: 1))
            for await _ in end {}
        }
        while lines.withLock(\.count) < 1 { await Task.yield() }
        for count in 2...4 {
            await clock.advance(by: WaitingLine.repetition)
            while lines.withLock(\.count) < count { await Task.yield() }
        }
        ender.finish()
        try await wait
        #expect(
            lines.withLock(\.self) == ["waiting for \"backup\": held by web-3 (pid 1), 1 ahead of you"]
                + Array(repeating: "waiting for \"backup\": held by web-3 (pid 1)", count: 3)
        )
    }

    @Test func `The screen of watch shows as many locks as there is room for`() throws {
        let screen = WatchScreen()
        let names = try (1...9).map { try status("name-\($0)", waiters: 1) }
        func lines(_ names: [LockStatus], rows: Int) -> [String] {
            screen.lines(names, outage: nil, size: ScreenSize(columns: 80, rows: rows))
        }
        #expect(lines(names, rows: 27).count == 27)
        let few = lines(names, rows: 12)
        #expect(few.count == 10 && few[9].contains("… and 6 more"))
        let many = lines([try status("busy", waiters: 50)], rows: 10)
        #expect(many.count == 10 && many[9].contains("… and more"))
        #expect(lines([], rows: 1).count == 1)
    }

    @Test(arguments: [60, 80, 200])
    func `The screen of watch truncates names and holders, but no number`(_ columns: Int) throws {
        let holder = Holder(host: "build-agent-17.example.com", processID: 8_123, label: "integration-tests")
        var participant = LockStatus.Participant(holder: holder, mode: .exclusive)
        (participant.token, participant.remaining) = (FencingToken(rawValue: 1_795_783_843_250_564), .seconds(29))
        let name = try LockName(String(repeating: "n", count: 70))
        let status = LockStatus(name: name, holders: [participant], waiters: Array(repeating: participant, count: 12))
        let lines = WatchScreen().lines([status], outage: nil, size: ScreenSize(columns: columns, rows: 24))
        #expect(lines[0].hasSuffix("12 waiting") && lines[13].hasSuffix("11 ahead"), "\(lines)")
        #expect(lines[1].hasSuffix("lease ends in 29 s") && lines[1].contains("build-agent-17"), "\(lines[1])")
        #expect(lines[1].contains("token 1795783843250564") == (columns == 200))
    }

    @Test func `A command that fails again and again is started less and less often`() {
        var pause = RestartPause()
        let failures = (0..<8).map { _ in pause.next(afterFailure: true, lasting: .milliseconds(20)) }
        #expect(failures == [1, 2, 4, 8, 16, 32, 60, 60].map { .seconds($0) })
        #expect(pause.next(afterFailure: false, lasting: .milliseconds(20)) == .seconds(1))
        _ = (0..<8).map { _ in pause.next(afterFailure: true, lasting: .milliseconds(20)) }
        #expect(pause.next(afterFailure: true, lasting: .seconds(90)) == .seconds(1))
    }
}
