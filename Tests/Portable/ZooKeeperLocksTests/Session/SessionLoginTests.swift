import DistributedLocks
import NIOCore
import NetworkSupport
import Testing

@testable import ZooKeeperFake
@testable import ZooKeeperLocks

/// A ZooKeeper session must log in on each connection before it sends anything else, even `closeSession`. A SASL login
/// takes two requests, which the server answers with a challenge and with its proof of the password.
///
/// `SessionScript` drives the session's state machine without a server, and returns its effects. Requests are numbered
/// by xid. `greet()` answers the connection's handshake, `end()` cuts the connection, and `lapse()` lets servers be
/// silent until the client gives the session up. The session has the ID 77, and a timeout of 10 s.
@Suite struct SessionLoginTests {
    private static let attached = SessionLine.attached(SessionInfo(id: 77, timeout: .seconds(10)))

    /// A session that has sent its first SASL token, as request 1.
    private static func loggingIn() -> SessionScript {
        SessionScript.attached { $0.sasl = SessionScript.login }
    }

    @Test func `No request and no watch is sent before the server's proof, on any connection`() {
        var script = SessionScript.handshaking { $0.sasl = SessionScript.login }
        #expect(script.greet() == [.sent(1, .sasl)])
        #expect(script.answer(1, with: SessionScript.challenge) == [.sent(2, .sasl)])
        #expect(script.submit((9, .delete(path: "/a"))) == [.failed(9, .notSent(""))])
        #expect(script.answer(2, with: SessionScript.serverProof) == [Self.attached])
        script.watch(3)
        _ = script.reconnect()
        #expect(script.greet() == [.sent(4, .sasl)])
        #expect(script.logIn(from: 4) == [.setWatches(since: 50, WatchPaths(data: ["/a"])), Self.attached])
    }

    @Test(arguments: ["", "rspauth=00000000000000000000000000000000", "\""])
    func `A server without the right SASL proof is not used`(_ proof: String) {
        var script = Self.loggingIn()
        _ = script.answer(1, with: SessionScript.challenge)
        #expect(script.answer(2, with: Array(proof.utf8)) == [.disconnect(1), .denied, .connect(2)])
    }

    @Test func `A login that is cut, throttled, out of turn or not answered is retried, without a ping`() {
        var scripts = [SessionScript](repeating: Self.loggingIn(), count: 4)
        let retry: [SessionLine] = [.disconnect(1), .attemptFailed, .connect(2)]
        #expect(scripts[0].end() == [.attemptFailed, .connect(2)])
        #expect(scripts[1].reply(1, .throttled) == retry)
        #expect(scripts[2].answer(7, with: SessionScript.challenge) == retry)
        #expect(scripts[3].wake() == retry)
    }

    @Test func `A session that is closed during its login sends closeSession after the login`() {
        var script = Self.loggingIn()
        #expect(script.close() == [])
        #expect(script.logIn(from: 1) == [.sent(3, .closeSession)])
    }

    @Test func `A session that was given up logs in before it sends closeSession`() {
        var script = Self.loggingIn()
        _ = script.logIn(from: 1)
        _ = script.lapse() + script.open()
        #expect(script.greet() == [.sent(3, .sasl)])
        #expect(script.logIn(from: 3) == [.sent(5, .closeSession)])
    }

    @Test func `With the digest scheme, the credentials are sent before closeSession`() {
        var script = SessionScript.attached { $0.digest = [1] }
        _ = script.reply(Xid.auth, zxid: 0)
        _ = script.lapse() + script.open()
        #expect(script.greet() == [.auth("digest", [1]), .sent(1, .closeSession)])
    }

    @Test func `Rejected logins do not keep a session alive`() {
        var script = Self.loggingIn()
        _ = script.logIn(from: 1)
        _ = script.end()
        var lines: [SessionLine] = []
        // The session is given up after 13.3 s.
        for xid in Int32(3)...6 {
            script.wait(4_000)
            lines += script.tick() + script.open() + script.greet()
            #expect(script.reply(xid, .authFailed).contains(.denied))
        }
        #expect(lines.contains(.expired(77)))
        let noPassword = [UInt8](repeating: 0, count: ConnectRequest.passwordLength)
        #expect(script.open() == [.greeting(0, password: noPassword, zxid: 0, timeout: 10_000)])
    }
}

extension SessionScript {
    fileprivate mutating func answer(_ xid: Int32, with token: [UInt8]) -> [SessionLine] {
        reply(xid, zxid: 0) { $0.writeJute(token) }
    }

    /// Answers both tokens, and returns what follows the login.
    fileprivate mutating func logIn(from xid: Int32) -> [SessionLine] {
        _ = answer(xid, with: Self.challenge)
        return answer(xid + 1, with: Self.serverProof)
    }
}
