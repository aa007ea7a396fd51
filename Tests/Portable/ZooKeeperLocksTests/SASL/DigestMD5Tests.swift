import Testing

@testable import ZooKeeperLocks

/// The client's side of a SASL DIGEST-MD5 login to ZooKeeper. A login succeeds only if the server proves, in `rspauth`,
/// that it knows the password too. `SessionScript` has the login, challenge and proof of the example in RFC 2831.
@Suite struct DigestMD5Tests {
    private static func message(to challenge: String, user: String = "app") throws(SASLError) -> [UInt8] {
        try DigestMD5(user: user, password: "secret", clientNonce: "c").response(to: Array(challenge.utf8)).message
    }

    @Test func `A login sends the response of the example in RFC 2831, and accepts its server's proof`() throws {
        let expected = """
            charset=utf-8,username="chris",realm="elwood.innosoft.com",nonce="OA6MG9tEQGm2hh",nc=00000001,\
            cnonce="OA6MHXh6VqTrRk",digest-uri="imap/elwood.innosoft.com",\
            response=d388dad90d4bbd760a152321f2143af7,qop=auth
            """
        var login = SASLLogin(SessionScript.login)
        #expect(try login.received(SessionScript.challenge) == .send(Array(expected.utf8)))
        #expect(try login.received(SessionScript.serverProof) == .done)
    }

    private static let wrongProofs: [(String, SASLError)] = [
        ("", .rejected),
        ("rspauth=ea40f60335c427b5527b84dbabcdfffe", .wrongProof),
        ("rspauth=ea40", .wrongProof),
        // The client's own response.
        ("rspauth=d388dad90d4bbd760a152321f2143af7", .wrongProof),
        ("other=1", .wrongProof),
        ("rspauth=0,rspauth=ea40f60335c427b5527b84dbabcdfffd", .malformed("rspauth is repeated")),
    ]

    @Test(arguments: wrongProofs)
    func `Only the right proof completes a login`(_ proof: String, _ error: SASLError) throws {
        var login = SASLLogin(SessionScript.login)
        _ = try login.received(SessionScript.challenge)
        #expect(throws: error) { try login.received(Array(proof.utf8)) }
    }

    @Test func `Digest directives may have spaces, empty elements, escapes and upper case`() throws {
        let directives = try DigestDirectives(Array(#" ,Realm = "a\"b,\\" ,, realm="", QOP="Auth-Int, auth" "#.utf8))
        #expect(directives.values["realm"] == [Array(#"a"b,\"#.utf8), []])
        #expect(try directives.keywords("qop") == ["auth-int", "auth"])
    }

    private static let wrongChallenges: [(String, SASLError)] = [
        ("algorithm=md5-sess", .malformed("it has no nonce")),
        ("nonce=a,nonce=b,algorithm=md5-sess", .malformed("nonce is repeated")),
        ("nonce=a", .malformed("its algorithm is not md5-sess")),
        ("nonce", .malformed("a directive has no value")),
        ("nonce=", .malformed("a name or value is missing")),
        ("nonce=a b=c", .malformed("a comma is missing")),
        (#"nonce="a\""#, .malformed("a quote is not closed")),
        ("nonce=" + String(repeating: "a", count: 2_042), .malformed("it is too long")),
        (#"nonce=a,algorithm=md5-sess,qop="auth-int,auth-conf""#, .needsSecurityLayer),
    ]

    @Test(arguments: wrongChallenges)
    func `A challenge that cannot be answered is refused with its reason`(_ challenge: String, _ error: SASLError) {
        #expect(throws: error) { try Self.message(to: challenge) }
    }

    @Test func `A server without UTF-8 gets ISO 8859-1, or no login`() throws {
        let challenge = "nonce=a,algorithm=md5-sess"
        let response = try DigestDirectives(Self.message(to: challenge, user: "j\u{F6}\""))
        #expect(try response.single("username") == [0x6A, 0xF6, 0x22])
        #expect(response.values["charset"] == nil && response.values["realm"] == nil)
        #expect(throws: SASLError.needsLatin1) { try Self.message(to: challenge, user: "\u{20AC}") }
    }
}
