import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

/// `dlock wait` blocks until a lock is free. On a server store it must learn of that from a notification, without
/// polling. If it missed the notification, its next regular read would come only after 15 or 30 s.
///
/// A scene has a real server, a proxy that counts the requests of `dlock`, and a direct client (`other`).
@Suite(.timeLimit(.minutes(10))) struct WaitOnServersTests {
    /// How the lock is held.
    enum Hold: CaseIterable {
        case exclusive, readers, permit, pool
        /// With `holdAtLeast`: the store keeps the lock for 6 s from its grant, even if it is released earlier.
        case exclusiveAtLeast, readersAtLeast
    }

    /// Holds the lock while the body runs.
    private func holding(_ hold: Hold, in scene: any Scene, _ body: () async throws -> Void) async throws {
        let isKept = hold == .exclusiveAtLeast || hold == .readersAtLeast
        let options = LockOptions(ttl: .seconds(600), holdAtLeast: isKept ? .seconds(6) : nil)
        let locks = try scene.other.readWriteLock(scene.name, options: options)
        switch hold {
        case .exclusive, .exclusiveAtLeast: try await locks.write.withLockInCurrentTask { _ in try await body() }
        case .readers, .readersAtLeast:
            let first = try await locks.read.acquire()
            try await locks.read.withLockInCurrentTask { _ in try await body() }
            await first.release()
        case .permit:
            let semaphore = try scene.other.semaphore(scene.name, permits: 2, options: options)
            try await semaphore.withPermitInCurrentTask { _ in try await body() }
        case .pool:
            let pool = try scene.other.pool(scene.name, of: [0, 1], options: options)
            try await pool.withResourceInCurrentTask { _, _ in try await body() }
        }
    }

    @Test(arguments: TestedStore.servers, Hold.allCases)
    func `dlock wait does not poll, and ends when the lock is free`(_ store: TestedStore, _ hold: Hold) async throws {
        try await store.withScene(isConnected: false) { scene in
            let tool = try scene.target.tool(ClientOptions(hosts: scene.network.address))
            let start = ContinuousClock.now
            var waiter: RunningProcess?
            try await holding(hold, in: scene) {
                waiter = try tool.start("wait", scene.name)
                try await waiter?.waitForErrors("waiting for")
                // Polling would read at least once a second.
                try await waitUntil("two seconds without a read") {
                    let before = scene.count(of: .status)
                    try await Task.sleep(for: .seconds(2))
                    return scene.count(of: .status) == before
                }
                #expect(scene.count(of: .status) > 0)
            }

            // The lock is free by `end`, also with `holdAtLeast`. PostgreSQL is read every 5 s in any case, so
            // `ChangeSignalTests` checks its notifications.
            let end = max(ContinuousClock.now, start + .seconds(6))
            #expect(try await waiter?.finished().exitCode == 0)
            // A bound on real time, since no option delays the next regular read.
            let slack = Duration.seconds(store == .kubernetes ? 8 : 20)
            #expect(ContinuousClock.now < end + slack)
            #expect(try await scene.other.status(of: scene.name).isIdle)
        }
    }

    @Test(arguments: TestedStore.withDetachedLeases, [[], ["--shared"], ["--one-of", "a"]])
    func `dlock wait notices a lease that has become shorter`(_ store: TestedStore, _ mode: [String]) async throws {
        try await store.with { tool in
            let lease = try await tool.run(["acquire", "--ttl", "10m"] + mode + ["x"]).output
            let waiter = try tool.start("wait", "x")
            try await waiter.waitForErrors("waiting for")
            try await Task.sleep(for: .milliseconds(500))
            #expect(try await tool.run("renew", "--ttl", "1s", lease).exitCode == 0)
            let start = ContinuousClock.now
            #expect(try await waiter.finished().exitCode == 0)
            // The wait must end before the next regular read. Kubernetes is exempt: a lease there ends only after a
            // further 10 s, the margin for clock skew.
            if store != .kubernetes { #expect(ContinuousClock.now - start < .seconds(25)) }
        }
    }
}
