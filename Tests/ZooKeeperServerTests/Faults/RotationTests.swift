import DistributedLocks
import Glibc
import LinuxTestSupport
import TestSupport
import Testing

@testable import ZooKeeperLocks
@testable import ZooKeeperServerSupport

/// Passwords and certificates that are exchanged while a lock is held and waited for.
@Suite(.timeLimit(.minutes(3))) struct RotationTests {
    @Test func `A holder and a waiter go on with a password file that was rewritten, and the server gets the new one`()
        async throws
    {
        let folder = try TemporaryFolder()
        let file = try folder.file("password", "first-secret\n")
        let server = try await SharedZooKeeper.server()
        try await ZooKeeperProxy.with(server) { proxy in
            func sent(_ secret: String) -> Int {
                proxy.requests.count { $0.operation == .auth && $0.contains("alice:\(secret)") }
            }
            let path = SharedZooKeeper.freshPath()
            let url = "zookeeper://alice@127.0.0.1:\(proxy.port)\(path)?password-file=\(file)&session-timeout=20s"
            try await expectHandOver(of: { try ZooKeeperStore(url) }) {
                #expect(sent("first-secret") == 2)
                _ = try folder.file("password", "second-secret\n")
                proxy.cut()
                try await waitUntil("the new password") { sent("second-secret") == 2 }
                #expect(sent("first-secret") == 2)
            }
        }
    }

    @Test func `A password file that is missing for a while is tried again`() async throws {
        let folder = try TemporaryFolder()
        let file = try folder.file("password", "secret\n")
        let server = try await SharedZooKeeper.server()
        try await ZooKeeperProxy.with(server) { proxy in
            let path = SharedZooKeeper.freshPath()
            let url = "zookeeper://alice@127.0.0.1:\(proxy.port)\(path)?password-file=\(file)&session-timeout=20s"
            let service = LockService(try ZooKeeperStore(url))
            let lease = try await service.lock("job").acquire()
            #expect(rename(file, "\(file).new") == 0)
            proxy.cut()
            await expectError("unreachable", saying: file) { try await service.status(of: "job") }
            #expect(rename("\(file).new", file) == 0)
            try await waitUntil("the connection") { (try? await service.status(of: "job"))?.holders.count == 1 }
            try await lease.waitUntilConfirmed()
            #expect(await lease.release() == .released)
            await service.close()
        }
    }

    @Test func `A holder and a waiter go on with another authority, and other certificates and keys`() async throws {
        let (old, new) = (try await TestCertificates.make(), try await TestCertificates.make())
        let tls = TLSPort(certificates: old, clients: .must)
        try await TestZooKeeperServer.with(.init(tls: tls)) { server in
            let port = try await server.securePort()
            let url = "zookeepers://localhost:\(port)/locks?session-timeout=40s&timeout=40s&\(old.query)"
            try await expectHandOver(of: { try ZooKeeperStore(url) }) {
                try old.replace(by: new)
                try server.writeKeyStore()
                try await server.restart()
            }
        }
    }
}
