import DistributedLocks
import Testing

@testable import NetworkSupport

@Suite struct ServerIdentityTests {
    private static let address: ServerIdentity.AlternativeName = .address([127, 0, 0, 1])

    @Test(arguments: [
        ("db.example.org", "db.example.org", true), ("DB.Example.ORG", "db.example.org", true),
        ("db.example.org", "DB.EXAMPLE.ORG", true), ("db.example.org.", "db.example.org", true),
        ("db.example.org", "db.example.org.", true), ("localhost", "localhost", true), ("db_1", "db_1", true),
        ("db.example.org", "example.org", false), ("example.org", "db.example.org", false),
        ("db.example.org", "xdb.example.org", false), ("db.example.org", "", false), ("db.example.org", ".", false),
        // One star is one whole label.
        ("db.example.org", "*.example.org", true), ("a.db.example.org", "*.example.org", false),
        ("example.org", "*.example.org", false), (".example.org", "*.example.org", false),
        ("db.example.org", "d*.example.org", false), ("db.example.org", "*b.example.org", false),
        ("db.example.org", "*.*.org", false), ("db.example.org", "db.*.org", false), ("db.example.org", "*", false),
        ("localhost", "*", false), ("example.org", "*.org", false), ("*.example.org", "*.example.org", true),
        // A text that only resembles an address is a name.
        ("127.0.0.1.example.org", "127.0.0.1.example.org", true),
    ])
    func `A name matches itself and one label of a wildcard`(_ host: String, _ pattern: String, _ matches: Bool) {
        #expect(ServerIdentity(host).matches(.name(pattern)) == matches)
        #expect(!ServerIdentity(host).matches(.other))
    }

    @Test func `A name is never matched by an address, nor an address by a name`() {
        #expect(!ServerIdentity("localhost").matches(Self.address))
        #expect(ServerIdentity("127.0.0.1").matches(Self.address))
        #expect(!ServerIdentity("127.0.0.1").matches(.name("127.0.0.1")))
        #expect(!ServerIdentity("127.0.0.2").matches(Self.address))
        let loopback: ServerIdentity.AlternativeName = .address([UInt8](repeating: 0, count: 15) + [1])
        #expect(ServerIdentity("::1").matches(loopback) && ServerIdentity("0:0::1%lo").matches(loopback))
        #expect(!ServerIdentity("::2").matches(loopback) && !ServerIdentity("127.0.0.1").matches(loopback))
    }

    @Test func `The name that was said counts, and else the host`() {
        var tls = ServerTLS()
        #expect(tls.identity(of: "10.0.0.1").indicatedName == nil)
        #expect(tls.identity(of: "5f0c9a").indicatedName == "5f0c9a")
        tls.serverName = "db.internal"
        #expect(tls.identity(of: "10.0.0.1") == .name("db.internal"))
        #expect(tls.identity(of: "localhost") == .name("db.internal"))
    }

    @Test func `A refusal says what was expected, what was found, and what to do`() {
        let named = CertificateRefusal.otherServer(ServerIdentity("db"), [.name("other"), Self.address])
        #expect(
            named.description == """
                its certificate is not for db but for other, 127.0.0.1; issue one for this name, or say which name to \
                expect (server-name=…)
                """
        )
        let strange = CertificateRefusal.otherServer(ServerIdentity("db"), [.name("a\u{1B}[2Jb")])
        #expect(strange.description.contains("but for a?[2Jb;"))
        let nameless = CertificateRefusal.otherServer(ServerIdentity("::1"), [])
        #expect(nameless.description.contains("not for ::1 but for nothing: it has no subject alternative names"))
        #expect(nameless.description.contains("issue one for this address"))
    }
}
