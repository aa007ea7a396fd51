import DistributedLocks
import NetworkTestSupport
import TestSupport

@testable import ZooKeeperLocks

/// Stores on an ensemble that does what a test says.
enum FakeStores {
    /// Makes a store whose locks are below `/locks`, runs the body, and closes it.
    ///
    /// - Parameters:
    ///   - options: More of the URL.
    ///   - body: Gets the store, and the ensemble.
    /// - Throws: What the body throws.
    static func with(
        _ options: String = "",
        _ body: (ZooKeeperStore, FakeZooKeeperServer) async throws -> Void
    ) async throws {
        try await FakeZooKeeperServer.with { server in
            let store = try ZooKeeperStore("zookeeper://\(server.addresses)/locks?timeout=30s\(options)")
            try await withCleanup({ await store.close() }) { try await body(store, server) }
        }
    }

    /// A request for a lock by a new owner.
    static func request(
        _ name: String,
        mode: LockMode = .exclusive,
        waitLimit: WaitLimit = .unlimited,
        onQueued: (@Sendable (Contention) -> Void)? = nil
    ) throws -> LockRequest {
        LockRequest(
            claim: LockClaim(name: try LockName(name), mode: mode, owner: OwnerID(from: .system)),
            holder: Holder(label: "test"),
            ttl: .seconds(30),
            waitLimit: waitLimit,
            onQueued: onQueued
        )
    }
}
