import DistributedLocks
import Testing

@testable import ZooKeeperFake
@testable import ZooKeeperLocks

@Suite struct SessionHandshakeTests {
    private typealias Script = SessionScript

    private static let nobody = [UInt8](repeating: 0, count: ConnectRequest.passwordLength)

    private static func info(_ id: Int64 = 77, timeout: Duration = .seconds(10)) -> SessionLine {
        .attached(SessionInfo(id: id, timeout: timeout))
    }

    // MARK: The first connection

    @Test func `The machine does nothing before its start`() {
        var script = Script()
        #expect(script.nextWake == nil && script.tick().isEmpty)
        #expect(script.start() == [.connect(1)])
        #expect(script.start().isEmpty)
    }

    @Test func `A new session is asked for, and granted`() {
        var script = Script()
        _ = script.start()
        #expect(script.open() == [.greeting(0, password: Self.nobody, zxid: 0, timeout: 10_000)])
        #expect(script.greet(77, timeout: 4_000) == [Self.info(timeout: .seconds(4))])
        #expect(script.machine.times.timeout == .seconds(4) && script.machine.lastZxid == 0)
    }

    @Test func `All times follow from the granted session timeout`() {
        let script = Script.attached(timeout: 4_000)
        #expect(script.machine.times.pingInterval == .milliseconds(400))
        #expect(script.machine.times.answerTimeout == .seconds(4) / 3)
        #expect(script.machine.proof?.deadline == .at(4_000 - 42))
    }

    @Test func `A timeout that does not fit into the handshake`() {
        var script = Script { $0.timeout = .seconds(10_000_000) }
        _ = script.start()
        #expect(script.open() == [.greeting(0, password: Self.nobody, zxid: 0, timeout: .max)])
    }

    @Test func `Events of connections that do not count`() {
        var script = Script.attached()
        #expect(
            script.open(1) == [.disconnect(1)] && script.open(0) == [.disconnect(0)]
                && script.open(2) == [.disconnect(2)]
        )
        #expect(script.end(0).isEmpty && script.end(2).isEmpty && script.garbage(on: 0).isEmpty)
        #expect(script.greet(78, on: 0).isEmpty && script.reply(1, on: 2).isEmpty)
        #expect(script.isAttached)
    }

    // MARK: The next connection

    @Test func `The session goes on on another server`() {
        var script = Script.attached()
        _ = script.submit((1, .delete(path: "/")))
        _ = script.reply(1, zxid: 0x1_0000_0005)
        #expect(script.end() == [.detached, .connect(2)])
        #expect(script.open() == [.greeting(77, password: Script.password(77), zxid: 0x1_0000_0005, timeout: 10_000)])
        #expect(script.greet() == [Self.info()])
    }

    @Test func `The smallest timeout that was granted to a session counts`() {
        var script = Script.attached(timeout: 8_000)
        _ = script.reconnect()
        #expect(script.greet(timeout: 6_000) == [Self.info(timeout: .seconds(6))])
        _ = script.reconnect()
        #expect(script.greet(timeout: 9_000) == [Self.info(timeout: .seconds(6))])
        _ = script.reconnect()
        #expect(script.greet(78, timeout: 9_000) == [.expired(77), Self.info(78, timeout: .seconds(9))])
    }

    @Test func `Another number than that of the present session ends the session`() {
        var script = Script.watching()
        _ = script.reconnect()
        #expect(script.greet(78) == [.expired(77), .notify("me", nil), Self.info(78)])
        #expect(script.machine.lastZxid == 0)
        #expect(script.reconnect() == [.greeting(78, password: Script.password(78), zxid: 0, timeout: 10_000)])
    }

    @Test func `After an expired session the client asks for a new one at once`() {
        var script = Script.watching()
        _ = script.reconnect()
        #expect(script.deny() == [.disconnect(2), .expired(77), .notify("me", nil), .reconnect(3)])
        #expect(script.machine.proof == nil)
        #expect(script.open() == [.greeting(0, password: Self.nobody, zxid: 0, timeout: 10_000)])
        #expect(script.greet(78) == [Self.info(78)])
    }

    @Test func `A server that grants no session is none`() {
        var script = Script.handshaking()
        #expect(script.deny() == [.disconnect(1), .attemptFailed, .connect(2)])
    }

    @Test func `A server that cannot write is none, whatever it says`() {
        var script = Script.attached()
        _ = script.reconnect()
        #expect(script.greet(isReadOnly: true) == [.disconnect(2), .attemptFailed, .connect(3)])
        _ = script.open()
        #expect(script.greet(0, timeout: 0, isReadOnly: true) == [.disconnect(3), .attemptFailed, .connect(4)])
        _ = script.open()
        #expect(script.greet() == [Self.info()])
    }

    @Test func `A handshake whose answer is no answer`() {
        var script = Script.handshaking()
        #expect(
            script.receive { $0.writeJute(Int32(0)) }
                == [.disconnect(1), .attemptFailed, .connect(2)]
        )
        _ = script.open()
        #expect(script.garbage() == [.disconnect(2), .attemptFailed, .connect(3)])
    }

    // MARK: Servers that do not answer

    @Test func `A handshake that comes to nothing is followed by another one elsewhere`() {
        var script = Script()
        _ = script.start()
        #expect(script.nextWake == nil && script.end().isEmpty, "others bring the connection")
        _ = script.open()
        #expect(script.end() == [.attemptFailed, .connect(2)])
    }

    @Test func `A handshake has its time`() {
        var script = Script()
        _ = script.start()
        script.wait(600)
        _ = script.open()
        #expect(script.nextWake == 1_600)
        script.wait(999)
        #expect(script.tick().isEmpty)
        #expect(script.wake() == [.disconnect(1), .attemptFailed, .connect(2)])
        #expect(script.open(1) == [.disconnect(1)])
    }

    // MARK: The proof

    @Test func `A handshake that was not answered may be the one that is answered now`() {
        var script = Script.attached()
        script.wait(1_000)
        _ = script.reconnect()
        let first = script.now
        script.wait(500)
        _ = script.end()
        script.wait(100)
        _ = script.open()
        // A server without a leader knows nothing about it.
        _ = script.greet(isReadOnly: true)
        script.wait(100)
        _ = script.open()
        _ = script.greet()
        #expect(script.machine.proof?.deadline == .at(first + 9_898))
        script.wait(1_000)
        _ = script.reconnect()
        _ = script.greet()
        #expect(script.machine.proof?.deadline == .at(script.now + 9_898))
    }

    @Test func `A new session begins with its own handshake, however long servers did not answer before`() {
        var script = Script()
        _ = script.start()
        for _ in 0..<40 {
            _ = script.open()
            script.wait(500)
            _ = script.end()
        }
        _ = script.open()
        script.wait(30)
        _ = script.greet()
        #expect(script.machine.proof?.deadline == .at(script.now - 30 + 9_898))
        // It is not given up a moment later.
        script.wait(500)
        #expect(script.tick().isEmpty)
        #expect(script.wake() == [.ping])
    }

    @Test func `A session that goes on after long is not given up a moment later`() {
        var script = Script.attached()
        _ = script.reconnect()
        for _ in 0..<13 {
            script.wait(990)
            _ = script.end()
            _ = script.open()
        }
        #expect(script.now > 12_000)
        #expect(script.greet() == [Self.info()])
        #expect(script.wake() == [.ping])
        #expect(script.now > 13_334)
    }

    @Test func `An answer on another connection is no base for a proof`() {
        var script = Script.attached()
        script.wait(1_000)
        _ = script.submit((1, .exists(path: "/")))
        _ = script.reply(1) { $0.writeStat() }
        _ = script.reconnect()
        let sent = script.now
        _ = script.greet()
        // A transaction that could use the old base, but not the new handshake.
        script.wait(3_330)
        _ = script.submit((2, .delete(path: "/a")))
        _ = script.reply(2)
        #expect(script.machine.proof?.deadline == .at(sent + 9_898))
        #expect(script.machine.proof?.lastConfirmed == .at(sent + 3_330))
    }

    // MARK: Credentials

    private static let secret = Array("me:secret".utf8)

    @Test func `Credentials are sent first, on each connection`() {
        var script = Script.handshaking { $0.digest = Self.secret }
        #expect(script.greet() == [.auth("digest", Self.secret)])
        #expect(script.reply(Xid.auth, zxid: 0) == [Self.info()])
        script.watch(1)
        _ = script.reconnect()
        let watches = SessionLine.setWatches(since: 50, WatchPaths(data: ["/a"]))
        #expect(script.greet() == [.auth("digest", Self.secret), watches])
        #expect(script.reply(Xid.auth, zxid: 0) == [Self.info()])
    }

    @Test func `Credentials that are not accepted`() {
        var script = Script.attached { $0.digest = Self.secret }
        #expect(script.reply(Xid.auth, .authFailed) == [.disconnect(1), .denied, .connect(2)])
    }

    @Test func `Credentials that are never answered, though pings are`() {
        var script = Script.attached { $0.digest = Self.secret }
        let start = script.now
        for _ in 0..<3 {
            #expect(script.wake() == [.ping])
            #expect(script.reply(Xid.ping) == [])
        }
        #expect(script.wake() == [.disconnect(1), .attemptFailed, .connect(2)])
        #expect(script.now == start + 3_334)
    }
}
