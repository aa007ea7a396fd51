import LinuxTestSupport
import Testing

@testable import ZooKeeperLocks
@testable import ZooKeeperServerSupport

/// What other programs have of a connection.
@Suite(.timeLimit(.minutes(3))) struct DescriptorTests {
    @Test func `A program that is started inherits nothing of ours`() async throws {
        let server = try await SharedZooKeeper.server()
        let url = "zookeeper://\(server.address)\(SharedZooKeeper.freshPath())"
        #expect(try await InheritedDescriptors.ofProgram(startedWithStoreAt: url).isEmpty)
    }

    @Test func `A closed store has shut its connection down, also if a child has a copy of it`() async throws {
        try await InheritedDescriptors.closeWithCopy { port in
            // The store does not give up because of a server that says nothing.
            let options = SceneOptions(session: .seconds(600), requestTimeout: .seconds(120))
            return try FaultScene.makeStore(port: port, "/a", options)
        }
    }
}
