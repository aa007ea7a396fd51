import DistributedLocks
import NetworkSupport
import Testing

@testable import ZooKeeperLocks

@Suite struct SessionClosingTests {
    private typealias Script = SessionScript

    private static let read = Operation.exists(path: "/a")

    /// Whether no event has an effect.
    private static func isClosed(_ script: Script) -> Bool {
        var script = script
        let connection = script.machine.connection
        script.wait(60_000)
        var lines = script.tick() + script.start() + script.close() + script.end() + script.garbage() + script.wake()
        lines += script.greet() + script.reply(1) + script.event(1, "/a")
        let isLate = script.open() == [.disconnect(connection)]
        return lines.isEmpty && isLate && script.nextWake == nil
            && script.submit((9, read)) == [.failed(9, .closed)]
    }

    @Test func `Before anything has happened`() {
        var script = Script()
        #expect(script.close() == [.closed])
        #expect(Self.isClosed(script))
    }

    @Test(arguments: [(0, false), (0, true), (3, false)])
    func `Without a session, closing sends no request`(_ failures: Int, _ isOpen: Bool) {
        var script = Script()
        _ = script.start()
        for _ in 0..<failures { _ = script.open() + script.end() }
        if isOpen { _ = script.open() }
        #expect(script.close() == [.disconnect(failures + 1), .closed])
        #expect(Self.isClosed(script))
    }

    @Test func `Closing ends the session, and fails the requests that have no answer`() {
        var script = Script.attached()
        _ = script.submit((1, Self.read), (2, Self.read))
        #expect(script.close() == [.failed(1, .closed), .failed(2, .closed), .sent(3, .closeSession)])
        #expect(script.close().isEmpty)
        #expect(script.submit((3, Self.read)) == [.failed(3, .closed)])
        // Answers to those come first.
        #expect(script.reply(1, .noNode).isEmpty && script.reply(2, .noNode).isEmpty)
        #expect(script.reply(3) == [.disconnect(1), .closed])
        #expect(Self.isClosed(script))
    }

    @Test func `Closing tells all watchers`() {
        var script = Script.watching()
        _ = script.close()
        #expect(script.reply(2) == [.disconnect(1), .notify("me", nil), .closed])
    }

    @Test(arguments: [false, true])
    func `Without a connection, the next one ends the session`(_ isOpenBefore: Bool) {
        var script = Script.attached()
        _ = script.end()
        if isOpenBefore { _ = script.open() }
        #expect(script.close().isEmpty)
        #expect(script.submit((1, Self.read)) == [.failed(1, .closed)])
        if !isOpenBefore { _ = script.open() }
        #expect(script.greet() == [.sent(1, .closeSession)])
        #expect(script.reply(1) == [.disconnect(2), .closed])
        #expect(Self.isClosed(script))
    }

    @Test func `The session turns out to be over`() {
        var script = Script.attached()
        _ = script.reconnect()
        _ = script.close()
        #expect(script.deny() == [.disconnect(2), .expired(77), .closed])
        #expect(Self.isClosed(script))
    }

    @Test(arguments: [false, true])
    func `A session that was given up is ended as well, also if that is under way`(_ isUnderWay: Bool) {
        var script = Script.attached()
        _ = script.lapse()
        if !isUnderWay { #expect(script.close().isEmpty) }
        _ = script.open()
        #expect(script.greet() == [.sent(1, .closeSession)])
        #expect(script.close().isEmpty)
        #expect(script.reply(1) == [.disconnect(script.machine.connection), .closed])
        #expect(Self.isClosed(script))
    }

    @Test func `The end of the session is tried again until the deadline, or until a server confirms it`() {
        let endings: [(inout Script) -> [SessionLine]] = [
            { $0.end() }, { $0.garbage() }, { $0.receive { $0.writeJute(Int32(1)) } },
        ]
        for ending in endings {
            var script = Script.attached()
            _ = script.close()
            #expect(ending(&script).last == .connect(2))
            _ = script.open()
            #expect(script.greet() == [.sent(2, .closeSession)])
            #expect(script.reply(2) == [.disconnect(2), .closed])
            #expect(Self.isClosed(script))
        }
    }

    @Test(arguments: [(true, 1_000), (false, 250)])
    func `Closing takes a second at most, and less without a connection`(_ isConnected: Bool, _ limit: Int) {
        var script = Script.attached()
        if !isConnected { _ = script.end() }
        _ = script.close()
        var lines: [SessionLine] = []
        while let wake = script.nextWake, wake <= 10_000 { lines += script.wake() }
        #expect(script.now == limit && lines.last == .closed && lines.filter { $0 == .closed }.count == 1)
        #expect(Self.isClosed(script))
    }
}
