import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperFake
@testable import ZooKeeperLocks

@Suite(.timeLimit(.minutes(10))) struct ForeignRightsTests {
    @Test(arguments: ZooKeeperRecipe.allCases)
    func `A lock that belongs to another identity is refused at once, with no node to delete`(
        _ recipe: ZooKeeperRecipe
    ) async throws {
        let (server, folder) = (try await SharedZooKeeper.server(), SharedZooKeeper.freshPath())
        let inspector = try server.inspector()
        let queue = LockNodes("\(folder)/x", recipe: recipe).queue
        try await inspector.create(queue)
        try await inspector.protect(queue, user: "somebody", password: "else")
        try await ZooKeeperProxy.with(server) { proxy in
            try await closing(all: OwnClients.connect(1, at: proxy.address, path: folder, recipe: recipe)) { services in
                await expectError("denied") { try await services[0].lock("x").acquire() }
                await services[0].drain()
                // What makes the nodes, and lists them, goes out together; nothing comes after it.
                #expect(proxy.requests.filter { $0.contains("\(folder)/x") }.count == 2)
                let lease = try await services[0].lock("y").acquire()
                #expect(await lease.release() == .released)
            }
        }
    }
}
