import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperFake
@testable import ZooKeeperLocks

/// Lock names are arbitrary bytes, but `path-mapping=nested` uses a name as a ZooKeeper path, which must be UTF-8. The
/// store has to refuse other names, and keep no record of the request (`claimCount`).
@Suite(.timeLimit(.minutes(10))) struct ByteNameTests {
    @Test func `With path-mapping=nested, a name that is not UTF-8 is refused before anything is sent`() async throws {
        let server = try await SharedZooKeeper.server()
        let store = try ZooKeeperStore(
            "zookeeper://\(server.address)\(SharedZooKeeper.freshPath())?path-mapping=nested"
        )
        let locks = LockService(store)
        let name = try LockName(bytes: [0x61, 0xFF])
        await expectError("invalid", saying: "UTF-8") { try await locks.lock(name).acquire(timeout: waitTimeout) }
        #expect(store.claimCount == 0)
        await locks.close()
    }
}
