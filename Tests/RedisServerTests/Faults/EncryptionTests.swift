import DistributedLocks
import LinuxTestSupport
import TestSupport
import Testing

@testable import RedisLocks
@testable import RedisServerSupport
@testable import RedisTestSupport

@Suite struct EncryptionTests {
    /// Asks for a lock without waiting.
    private static func acquire(at url: String) async throws -> Acquisition {
        let store = try RedisStore(url)
        return try await withCleanup({ await store.close() }) { try await store.acquire(FaultScene.request(.none)) }
    }

    @Test func `Locks work with TLS, and certificates that do not fit are refused with the reason`() async throws {
        let ours = try await TestCertificates.make()
        let strangers = try await TestCertificates.make()
        let options = TestRedisServer.Options(tls: .init(certificates: ours, clients: .must))
        try await TestRedisServer.with(.system, options) { server in
            let url = "rediss://localhost:\(try #require(server.tlsPort))"
            let client = "cert=\(ours.client.certificate)&key=\(ours.client.key)"
            #expect(try await Self.acquire(at: "\(url)?\(ours.query)").grant != nil)
            for (query, reason) in [
                ("ca=\(strangers.authority.certificate)&\(client)", "its certificate is not trusted"),
                ("ca=\(ours.authority.certificate)", "client certificate"),
            ] {
                let text = await expectError("unreachable", saying: reason) {
                    try await Self.acquire(at: "\(url)?\(query)")
                }
                #expect(!text.contains(".cc:"))
            }
        }
    }
}
