import NIOCore

@testable import ZooKeeperLocks

/// SASL DIGEST-MD5 as with `sessionRequireClientSASLAuth`. The hashes are the client's; real servers check those.
extension FakeZooKeeper {
    /// Whether a connection may send requests other than those of a login.
    func isLoggedIn(_ connection: Int) -> Bool {
        guard let login = options.sasl else { return true }
        return connections[connection]?.identities.contains(.sasl(login.user)) == true
    }

    /// Answers one step of a login.
    func logIn(_ token: [UInt8], _ xid: Int32, _ connection: Int) {
        guard let login = options.sasl else { return reply(xid, 0, .ok, connection) { $0.writeJute(Int32(-1)) } }
        let challenge = Array(#"realm="zk-sasl-md5",nonce="n\#(connection)",charset=utf-8,algorithm=md5-sess"#.utf8)
        guard !token.isEmpty else { return reply(xid, 0, .ok, connection) { $0.writeJute(challenge) } }
        let nonce = String(decoding: (try? DigestDirectives(token).single("cnonce")) ?? [], as: UTF8.self)
        let mechanism = DigestMD5(user: login.user, password: login.password, clientNonce: nonce)
        guard let expected = try? mechanism.response(to: challenge), expected.message == token else {
            return refuse(xid, connection)
        }
        connections[connection]?.identities.append(.sasl(login.user))
        reply(xid, 0, .ok, connection) { $0.writeJute(Array("rspauth=".utf8) + expected.serverProof) }
    }

    /// Ends a connection that has not logged in. Its session stays.
    func refuse(_ xid: Int32, _ connection: Int) {
        if connections[connection] != nil { refusals += 1 }
        reply(xid, 0, .sessionClosedRequireSASL, connection)
        close(connection)
    }
}
