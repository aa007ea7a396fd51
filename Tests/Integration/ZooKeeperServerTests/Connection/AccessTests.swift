import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// New nodes inherit the ACL of the URL's path, on a real server.
@Suite(.timeLimit(.minutes(10))) struct AccessTests {
    private let path = "/access-\(OwnerID(from: .system))"

    private func withStore(_ login: String, _ rest: String, _ body: (ZooKeeperStore) async throws -> Void) async throws
    {
        let address = try await SharedZooKeeper.server().address
        let store = try ZooKeeperStore("zookeeper://\(login)\(address)\(rest)timeout=1m&session-timeout=40s")
        try await closing(LockService(store)) { _ in try await body(store) }
    }

    private func createPath(_ rules: [AccessRule]) async throws {
        try await withStore("app:sesame@", "?") {
            _ = try await $0.client.send(
                .create(path: path, access: rules, mode: .persistent),
                until: $0.requestDeadline
            )
        }
    }

    private func take(on store: ZooKeeperStore) async throws -> LockClaim {
        let claim = LockClaim(name: try LockName("job"), mode: .exclusive, owner: OwnerID(from: .system))
        _ = try await store.acquire(
            LockRequest(claim: claim, holder: Holder(), ttl: .seconds(30), waitLimit: .unlimited)
        )
        return claim
    }

    @Test(arguments: ["", "/not/yet"])
    func `Locks and notes below a protected path are protected`(_ below: String) async throws {
        try await createPath([.creator])
        try await withStore("app:sesame@", "\(path)\(below)?") { store in
            let claim = try await take(on: store)
            #expect(try await store.writeNote([1], under: claim, keptFor: .seconds(60)))
            try await withStore("", "\(path)?") { stranger in
                for node in ["\(below)/job", below + LockPaths.notes] + (below.isEmpty ? [] : ["/not"]) {
                    await #expect(throws: ServerError.noAuth) {
                        try await stranger.client.send(.getChildren(path: node), until: stranger.requestDeadline)
                    }
                }
            }
        }
    }

    @Test func `A client that may only create below the path can release its lock`() async throws {
        try await createPath([AccessRule(permissions: [.read, .create], scheme: "world", identity: "anyone")])
        try await withStore("", "\(path)?") { store in
            let removal = try await store.release(take(on: store))
            #expect(removal == .removed)
        }
    }

    @Test func `A masked ACL is refused, and the error names the way out`() async throws {
        try await createPath([AccessRule(permissions: [.read, .write, .create, .delete], scheme: "auth", identity: "")])
        try await withStore("app:sesame@", "\(path)?") { store in
            await expectError("denied", saying: "acl=creator") { try await take(on: store) }
        }
        try await withStore("app:sesame@", "\(path)?acl=creator&") { _ = try await take(on: $0) }
    }
}
