import DistributedLocks
import Glibc
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// The server accepts any password, so only the requests show that a new one is used.
@Suite(.timeLimit(.minutes(10))) struct RotationTests {
    @Test func `A holder and a waiter go on with a password file that was rewritten, and the server gets the new one`()
        async throws
    {
        let folder = TemporaryFolder()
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
}
