import DistributedLocks
import Glibc
import TestSupport
import Testing

@testable import ZooKeeperLocks

/// Passwords and certificates that are exchanged while a lock is held and waited for.
@Suite(.timeLimit(.minutes(3))) struct RotationTests {
    /// A lock that one client holds and another one waits for, while `rotate` runs and all connections are made anew.
    private static func hold(_ url: String, rotate: () async throws -> Void) async throws {
        let services = try (0..<2).map { _ in LockService(try ZooKeeperStore(url)) }
        let lease = try await services[0].lock("job").acquire()
        let waiter = Task { try await services[1].lock("job").acquire() }
        try await waitUntil("a waiter") { try await services[0].status(of: "job").waiters.count == 1 }
        try await rotate()
        try await waitUntil("the connections") {
            try await services[1].status(of: "job").waiters.count == 1
        }
        try await lease.waitUntilConfirmed()
        #expect(await lease.release() == .released)
        let next = try await waiter.value
        #expect(next.fencingToken > lease.fencingToken)
        #expect(await next.release() == .released)
        for service in services { await service.close() }
    }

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
            try await Self.hold(url) {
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
            let error = await #expect(throws: LockError.self) { _ = try await service.status(of: "job") }
            #expect(error?.sort == "unreachable" && error?.description.contains(file) == true)
            #expect(rename("\(file).new", file) == 0)
            try await waitUntil("the connection") { (try? await service.status(of: "job"))?.holders.count == 1 }
            try await lease.waitUntilConfirmed()
            #expect(await lease.release() == .released)
            await service.close()
        }
    }

    @Test func `A holder and a waiter go on with another authority, and other certificates and keys`() async throws {
        let (old, new) = (try await TestCertificates.make(), try await TestCertificates.make())
        let tls = TestZooKeeperServer.TLS(certificates: old, clients: .must)
        try await TestZooKeeperServer.with(.init(tls: tls)) { server in
            let port = try #require(server.tlsPort)
            try await waitUntil("the port") { (try? Descriptors.connect(port)).map { close($0) } != nil }
            let query = "ca=\(old.authority.certificate)&cert=\(old.client.certificate)&key=\(old.client.key)"
            try await Self.hold("zookeepers://localhost:\(port)/locks?session-timeout=40s&timeout=40s&\(query)") {
                try old.replace(by: new)
                try server.writeKeyStore()
                try await server.restart()
            }
        }
    }
}
