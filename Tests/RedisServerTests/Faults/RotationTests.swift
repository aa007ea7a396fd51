import DistributedLocks
import LinuxTestSupport
import TestSupport
import Testing

@testable import RedisLocks
@testable import RedisServerSupport
@testable import RedisTestSupport

/// Passwords and certificates that are exchanged while a lock is held and waited for.
@Suite(.timeLimit(.minutes(3))) struct RotationTests {
    private static let rules = TestRedisServer.Options(
        password: "admin",
        user: "admin",
        accessRules: ["user default off", "user admin on >admin ~* &* +@all", "user alice on >one ~* &* +@all"]
    )

    @Test func `A holder and a waiter go on with a password file that was rewritten`() async throws {
        let folder = try TemporaryFolder()
        let file = try folder.file("password", "one\n")
        try await TestRedisServer.with(.system, Self.rules) { server in
            try await expectHandOver(of: { try RedisStore("redis://alice@\(server.address)?password-file=\(file)") }) {
                _ = try folder.file("password", "two\n")
                try await server.command(["ACL", "SETUSER", "alice", "resetpass", ">two"])
                let before = try await Self.connections(server)
                try await server.command(["CLIENT", "KILL", "USER", "alice"])
                try await waitUntil("connections") { try await Self.connections(server).isDisjoint(with: before) }
            }
        }
    }

    private static func connections(_ server: TestRedisServer) async throws -> Set<Substring> {
        let lines = try await server.command(["CLIENT", "LIST"]).text?.split(whereSeparator: \.isNewline) ?? []
        return Set(lines.filter { $0.contains(" user=alice ") }.compactMap { $0.split(separator: " ").first })
    }

    @Test func `A wait ends as denied once the server has refused the password`() async throws {
        let folder = try TemporaryFolder()
        let file = try folder.file("password", "one\n")
        try await TestRedisServer.with(.system, Self.rules) { server in
            let url = "redis://alice@127.0.0.1:\(server.port)?password-file=\(file)"
            let service = LockService(try RedisStore(url))
            let lease = try await service.lock("job").acquire()
            #expect(await lease.release() == .released)
            try await server.command(["ACL", "SETUSER", "alice", "resetpass", ">two"])
            try await server.command(["CLIENT", "KILL", "USER", "alice"])
            await expectError("denied", saying: "password is wrong") {
                try await service.lock("job").acquire(timeout: .seconds(30))
            }
            // The file catches up.
            _ = try folder.file("password", "two\n")
            try await service.lock("job").waitForTurn()
            await service.close()
        }
    }

    @Test func `A holder and a waiter go on with another authority, and other certificates and keys`() async throws {
        let (old, new) = (try await TestCertificates.make(), try await TestCertificates.make())
        let options = TestRedisServer.Options(persistence: .appendOnly, tls: .init(certificates: old, clients: .must))
        try await TestRedisServer.with(.system, options) { server in
            let port = try #require(server.tlsPort)
            try await expectHandOver(of: { try RedisStore("rediss://localhost:\(port)?\(old.query)") }) {
                try old.replace(by: new)
                try await server.restart(keepingData: true)
            }
        }
    }

    @Test func `Files that do not fit for a while are tried again`() async throws {
        let certificates = try await TestCertificates.make()
        let options = TestRedisServer.Options(
            persistence: .appendOnly,
            tls: .init(certificates: certificates, clients: .must)
        )
        try await TestRedisServer.with(.system, options) { server in
            let port = try #require(server.tlsPort)
            let folder = try TemporaryFolder()
            let client = certificates.client
            let certificate = try folder.file("cert", Descriptors.contents(client.certificate))
            let key = try folder.file("key", Descriptors.contents(client.key))
            let query = "ca=\(certificates.authority.certificate)&cert=\(certificate)&key=\(key)"
            let service = LockService(try RedisStore("rediss://localhost:\(port)?\(query)"))
            let lease = try await service.lock("job").acquire()
            _ = try folder.file("key", "half of a k")
            try await server.restart(keepingData: true)
            await expectError("unreachable", saying: "key file (key) \(key)") { try await service.status(of: "job") }
            _ = try folder.file("key", Descriptors.contents(client.key))
            try await waitUntil("the connection") { (try? await service.status(of: "job"))?.holders.count == 1 }
            try await lease.waitUntilConfirmed()
            #expect(await lease.release() == .released)
            await service.close()
        }
    }
}
