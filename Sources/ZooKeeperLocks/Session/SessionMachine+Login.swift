import DistributedLocks
import NIOCore
import NetworkSupport

extension SessionMachine {
    /// A SASL login that waits for a reply.
    struct PendingLogin: Sendable {
        var login: SASLLogin
        /// When the handshake of this connection was sent.
        let handshake: Instant
        /// The number of the request with the last token.
        var xid: Int32 = 0
    }

    /// Begins the SASL login on a connection whose handshake has been answered. Without SASL it goes on at once.
    ///
    /// A server that requires SASL ends the connection at any other request, even a ping or the end of the session.
    mutating func logIn(after handshake: Instant, at now: Instant) -> [Effect] {
        guard let mechanism = options.sasl else { return loggedIn(after: handshake, at: now) }
        return send(token: [], of: PendingLogin(login: SASLLogin(mechanism), handshake: handshake), at: now)
    }

    /// The server has answered a token.
    mutating func loginAnswered(
        _ pending: PendingLogin,
        _ frame: ByteBuffer,
        at now: Instant
    ) throws(JuteError) -> [Effect] {
        var reader = JuteReader(frame)
        let header = try ReplyHeader(from: &reader)
        guard header.xid == pending.xid else {
            return protocolError("an answer to a request that is not in turn", on: connection, at: now)
        }
        guard header.error == .ok || header.error.isDenial else {
            return disconnected() + attemptFailed(ConnectionFailure(.passing, "the SASL login failed: \(header.error)"))
        }
        let token = header.error == .ok ? try reader.readBytes() : []
        var pending = pending
        do throws(SASLError) {
            switch try pending.login.received(token) {
            case .send(let token): return send(token: token, of: pending, at: now)
            case .done: return loggedIn(after: pending.handshake, at: now)
            }
        } catch {
            return loginDenied(header.error == .ok ? "\(error)" : "\(error) \(header.error.cause)")
        }
    }

    private mutating func send(token: [UInt8], of pending: PendingLogin, at now: Instant) -> [Effect] {
        var pending = pending
        pending.xid = xid.next()
        phase = .authenticating(pending, until: now.advanced(by: options.attemptTimeout))
        let frame = ControlFrame.sasl(xid: pending.xid, token: token)
        let chroot = options.chroot
        return [.write(Self.bytes { frame.write(below: chroot, into: &$0) })]
    }

    /// Uses the session, or ends it if it is no longer wanted.
    private mutating func loggedIn(after handshake: Instant, at now: Instant) -> [Effect] {
        let isGivenUp = session?.isGivenUp ?? false
        if !isGivenUp { lastContact = handshake }
        guard isGivenUp || closingDeadline != nil else { return attach(at: now) }
        // A server that enforces the scheme `digest` does not end a session without it.
        let credentials = digestFrame.map { [Effect.write($0)] } ?? []
        return credentials + end(at: now)
    }

    /// Each handshake extends the session, but without a login the client can neither release its locks nor end the
    /// session. So a session that has been given up is left to expire, or its locks would stay for as long as the
    /// client retries.
    private mutating func loginDenied(_ reason: String) -> [Effect] {
        guard closingDeadline == nil else { return disconnected() + shut() }
        if session?.isGivenUp == true { session = nil }
        return disconnected() + attemptFailed(ConnectionFailure(.denied, reason))
    }

    /// The request with the credentials of the scheme `digest`; `nil` without them.
    var digestFrame: ByteBuffer? {
        options.digest.map { secret in
            Self.bytes { ControlFrame.auth(scheme: "digest", secret: secret).write(below: options.chroot, into: &$0) }
        }
    }
}
