import DistributedLocks
import NetworkSupport
import Testing

@testable import ZooKeeperFake
@testable import ZooKeeperLocks

@Suite struct SessionKeepAliveTests {
    private typealias Script = SessionScript

    private static let read = Operation.exists(path: "/a")

    // MARK: Pings

    @Test func `A ping goes out after a tenth of the timeout, and then after each`() {
        var script = Script.attached()
        #expect(script.nextWake == 1_000)
        script.wait(999)
        #expect(script.tick().isEmpty)
        for second in 1...5 {
            #expect(script.wake() == [.ping] && script.now == second * 1_000)
            #expect(script.reply(Xid.ping).isEmpty)
        }
    }

    @Test func `None does while requests do`() {
        var script = Script.attached()
        for request in 1...50 {
            script.wait(900)
            #expect(script.tick().isEmpty)
            _ = script.submit((request, Self.read))
            #expect(script.nextWake == script.now + 1_000)
            _ = script.reply(Int32(request), .noNode)
        }
    }

    @Test func `None does while one is not answered`() {
        var script = Script.attached()
        #expect(script.wake() == [.ping])
        #expect(script.nextWake == 4_334)
        script.wait(1_500)
        #expect(script.tick().isEmpty)
        _ = script.reply(Xid.ping)
        #expect(script.tick() == [.ping])
    }

    @Test func `The answer to a ping is not one to a request, and the other way round`() {
        var script = Script.attached()
        _ = script.submit((1, Self.read))
        script.wait(1_000)
        #expect(script.tick() == [.ping])
        _ = script.reply(Xid.ping)
        #expect(script.nextWake == 2_000)
        script.wait(1_000)
        #expect(script.tick() == [.ping])
        _ = script.reply(1, .noNode)
        #expect(script.nextWake == 2_000 + 3_334)
    }

    // MARK: The answer timeout

    @Test func `A server that owes the answer to a ping for a third of the timeout is left`() {
        var script = Script.attached()
        _ = script.wake()
        script.now = 4_333
        #expect(script.tick().isEmpty)
        #expect(script.wake() == [.disconnect(1), .detached, .connect(2)] && script.now == 4_334)
    }

    @Test func `A server that owes the answer to a request is left, although it answers pings`() {
        var script = Script.attached()
        _ = script.submit((1, Self.read), (2, Self.read))
        _ = script.reply(1, .noNode)
        for _ in 1...3 {
            #expect(script.wake() == [.ping])
            _ = script.reply(Xid.ping)
        }
        #expect(script.wake() == [.disconnect(1), .failed(2, .unanswered("")), .detached, .connect(2)])
        #expect(script.now == 3_334)
    }

    @Test func `Of a request and a ping the older one counts`() {
        var script = Script.attached()
        _ = script.submit((1, Self.read))
        #expect(script.wake() == [.ping] && script.nextWake == 3_334)
        _ = script.reply(1, .noNode)
        _ = script.submit((2, Self.read))
        #expect(script.nextWake == 1_000 + 3_334)
    }

    @Test func `Silence counts, and not the age of the oldest answer that is owed`() {
        var script = Script.attached()
        for request in 1...100 { _ = script.submit((request, Self.read)) }
        var pings = 0
        for request in 1...99 {
            script.wait(100)
            pings += script.tick().count { $0 == .ping }
            #expect(script.machine.connection == 1)
            _ = script.reply(Int32(request), .noNode)
        }
        // The server has to hear of the client all the while, also if it answers the pings last.
        #expect(pings >= 8)
        #expect(script.nextWake.map { $0 <= script.now + 1_000 } ?? false)
        while script.machine.connection == 1 { _ = script.wake() }
        #expect(script.now == 13_234)
    }

    @Test func `A long answer of which parts arrive is no silence`() {
        var script = Script.attached()
        _ = script.submit((1, Self.read))
        for _ in 1...10 {
            script.wait(1_000)
            _ = script.tick()
            script.machine.receiving(on: 1, at: .at(script.now))
        }
        #expect(script.machine.connection == 1)
        _ = script.reply(1, .noNode)
        #expect(script.machine.connection == 1)
    }

    @Test func `Each of several pings is answered in its turn`() {
        var script = Script.attached()
        _ = script.submit((1, Self.read), (2, Self.read), (3, Self.read))
        #expect(script.wake() == [.ping])
        script.wait(1)
        _ = script.reply(1, .noNode)
        #expect(script.wake() == [.ping] && script.now == 2_000)
        _ = script.reply(2, .noNode)
        _ = script.reply(3, .noNode)
        #expect(script.reply(Xid.ping).isEmpty)
        #expect(script.machine.lastContact == .at(1_000))
        #expect(script.reply(Xid.ping).isEmpty)
        #expect(script.machine.lastContact == .at(2_000))
    }

    // MARK: Silence

    @Test func `A session of which nothing was heard for four thirds of its timeout is given up`() {
        var script = Script.watching()
        script.wait(1_000)
        _ = script.tick()
        _ = script.reply(Xid.ping)
        let lines = script.lapse()
        #expect(script.now == 1_000 + 13_334)
        #expect(lines.contains(.expired(77)) && lines.contains(.notify("me", nil)))
        #expect(script.machine.proof == nil && script.machine.lastZxid == 0)
        // Once.
        for _ in 0..<20 {
            #expect(!(script.wake() + script.open() + script.end()).contains(.expired(77)))
        }
    }

    @Test func `The session is given up in time, also if no attempt ends at that time`() {
        for isOpen in [false, true] {
            var script = Script.attached { $0.attemptTimeout = .seconds(60) }
            _ = script.end()
            if isOpen { _ = script.open() }
            #expect(script.nextWake == 13_334)
            #expect(script.wake() == [.expired(77)])
            #expect(script.nextWake.map { $0 > 50_000 } ?? !isOpen)
        }
    }

    @Test func `On a connection that hangs it is given up as well`() {
        var script = Script.attached()
        _ = script.submit((1, Self.read))
        script.wait(20_000)
        #expect(script.tick() == [.disconnect(1), .failed(1, .unanswered("")), .detached, .connect(2), .expired(77)])
    }

    // MARK: A session that was given up

    private static func lapsed() -> Script {
        var script = Script.attached()
        _ = script.submit((1, read))
        _ = script.reply(1, .noNode, zxid: 50)
        _ = script.lapse()
        return script
    }

    private static let greeting = SessionLine.greeting(
        77,
        password: SessionScript.password(77),
        zxid: 0,
        timeout: 10_000
    )

    @Test func `If the session has expired, the client asks for a new one`() {
        var script = Self.lapsed()
        #expect(script.open() == [Self.greeting])
        let connection = script.machine.connection
        let lines = script.deny()
        #expect(lines == [.disconnect(connection), .reconnect(connection + 1)], "its end was reported before")
        #expect(script.end().isEmpty)
        _ = script.open()
        #expect(script.greet(78).contains(.attached(SessionInfo(id: 78, timeout: .seconds(10)))))
    }

    @Test func `If the session lives, it is ended before the client asks for a new one`() {
        var script = Self.lapsed()
        _ = script.open()
        #expect(script.greet() == [.sent(2, .closeSession)])
        #expect(script.machine.proof == nil)
        #expect(script.submit((5, Self.read)) == [.failed(5, .notSent(""))])
        // Whatever else arrives does not matter.
        #expect(script.event(1, "/a").isEmpty && script.reply(1).isEmpty)
        let connection = script.machine.connection
        #expect(script.reply(2) == [.disconnect(connection), .reconnect(connection + 1)])
        guard case .greeting(0, _, 0, _)? = script.open().first else { Issue.record("not a new session"); return }
    }

    @Test func `The session keeps its number until a server has confirmed its end`() {
        let endings: [(inout Script) -> [SessionLine]] = [
            { $0.end() }, { $0.garbage() }, { $0.receive { $0.writeJute(Int32(1)) } },
            {
                $0.wait(5_000); return $0.tick()
            },
        ]
        for ending in endings {
            var script = Self.lapsed()
            _ = script.open()
            _ = script.greet()
            #expect(ending(&script).contains { if case .attemptFailed = $0 { true } else { false } })
            #expect(script.open() == [Self.greeting])
            #expect(script.greet() == [.sent(3, .closeSession)])
        }
    }

    @Test func `A server that answers with another number does not have the session`() {
        var script = Self.lapsed()
        _ = script.open()
        let info = SessionInfo(id: 78, timeout: .seconds(10))
        #expect(script.greet(78) == [.attached(info)])
        #expect(script.machine.session?.isGivenUp == false && script.machine.proof != nil)
    }
}
