import DistributedLocks
import NetworkTestSupport
import TestSupport
import Testing

@testable import ZooKeeperFake
@testable import ZooKeeperLocks

/// The first lock under a path that does not exist yet.
@Suite struct NewPathTests {
    @Test(
        arguments: [FakeFault.Action.cutBefore, .cutAfter, .fail(.throttled)],
        [LockMode.exclusive, .shared, .permit(of: 2)]
    )
    func `The creation of the path is retried`(_ action: FakeFault.Action, _ mode: LockMode) async throws {
        try await FakeStores.with { store, server in
            try await server.command { $0.faults = [FakeFault(action: action, path: "/locks", isWhole: true)] }
            #expect(try await store.acquire(FakeStores.request("job", mode: mode)).grant != nil)
            #expect(try await server.command { $0.faults.isEmpty })
        }
    }
}
