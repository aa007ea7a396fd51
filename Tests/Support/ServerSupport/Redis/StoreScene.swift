import DistributedLocks
import Synchronization
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

/// A server, and bare stores on it, each another client.
struct StoreScene: Sendable {
    let server: TestRedisServer
    let stores: [RedisStore]

    /// Longer than any of these tests: nothing here is put right by the end of a lease.
    static let ttl = longLease

    /// Runs all of it as long as the body runs.
    static func with(
        _ kind: ServerKind = .system,
        stores: Int = 3,
        clock: LeaseClock = .continuous,
        _ body: (StoreScene) async throws -> Void
    )
        async throws
    {
        try await TestRedisServer.with(kind) { server in
            let stores = try (0..<stores).map { _ in try server.makeStore(clock: clock) }
            try await withCleanup({ for store in stores { await store.close() } }) {
                try await body(StoreScene(server: server, stores: stores))
            }
        }
    }

    /// A fresh request.
    static func request(
        _ name: LockName? = nil,
        mode: LockMode = .exclusive,
        ttl: Duration = ttl,
        waitLimit: WaitLimit = .unlimited,
        label: String? = nil,
        onQueued: (@Sendable (Contention) -> Void)? = nil
    ) throws -> LockRequest {
        var holder = Holder.currentProcess
        holder.waitingSince = WallClock.system.now
        holder.label = label
        return LockRequest(
            claim: LockClaim(name: try name ?? LockName(RedisScene.name), mode: mode, owner: OwnerID(from: .system)),
            holder: holder,
            ttl: ttl,
            waitLimit: waitLimit,
            onQueued: onQueued
        )
    }

    /// Takes a lock that is free.
    func take(_ request: LockRequest, on store: Int) async throws -> Grant {
        try #require(try await stores[store].acquire(request).grant)
    }

    /// Waits for a lock that is held; returns once it is queued.
    func queue(_ request: LockRequest, on store: Int) async throws -> Task<Grant, any Error> {
        let before = try await waiterCount(of: request.claim.name)
        let known = stores[store].waiters.count
        let task = Task { try await take(request, on: store) }
        // The client has to know it as well: a release that overtakes the answer would leave the waiter waiting.
        try await waitUntil("a waiter") {
            guard stores[store].waiters.count == known + 1 else { return false }
            return try await waiterCount(of: request.claim.name) == before + 1
        }
        return task
    }

    /// The number of waiters.
    func waiterCount(of name: LockName) async throws -> Int {
        try await stores[0].status(of: name).waiters.count
    }

    /// For how many milliseconds the lock lasts.
    func remaining(_ name: String = RedisScene.name) async throws -> Int64 {
        Int64(try await server.command(["PTTL", name]).number ?? -3)
    }
}

/// The losses that a holder has learned of.
final class Losses: Sendable {
    private let reasons = Mutex<[LossReason]>([])

    init(of grant: Grant) {
        grant.lossSignal?.listen { reason in self.reasons.withLock { $0.append(reason) } }
    }

    var all: [LossReason] { reasons.withLock(\.self) }
}
