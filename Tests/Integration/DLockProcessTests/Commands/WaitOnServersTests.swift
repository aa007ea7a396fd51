import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

/// `dlock wait` blocks until a lock is free. On a server store it must learn of that from a notification, and read the
/// lock only rarely: every 30 s, on Kubernetes every 15 s, and on PostgreSQL every 5 s.
///
/// A scene has a real server, a proxy that counts the requests of `dlock`, and a direct client (`other`).
@Suite(.timeLimit(.minutes(10))) struct WaitOnServersTests {
    /// How the lock is held.
    enum Hold: CaseIterable {
        case exclusive, readers, permit, pool
        /// With `holdAtLeast`: the store keeps the lock for 6 s from its grant, even if it is released earlier.
        case exclusiveAtLeast, readersAtLeast

        var isKept: Bool { self == .exclusiveAtLeast || self == .readersAtLeast }
    }

    /// Holds the lock while the body runs.
    private func holding(_ hold: Hold, in scene: any Scene, _ body: () async throws -> Void) async throws {
        let options = LockOptions(ttl: .seconds(600), holdAtLeast: hold.isKept ? .seconds(6) : nil)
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

    /// How long `dlock wait` must go without a read. With `--soak` it is nearly the time between two regular reads.
    private func quietTime(on store: TestedStore, _ hold: Hold) -> Duration {
        // The release has to come before `holdAtLeast` has passed. Polling would read at least once a second.
        if hold.isKept { return .seconds(2) }
        // One way of holding is enough to show slower polling in the usual run.
        let usual = hold == .exclusive ? 4 : 2
        return switch store {
        case .postgres: .seconds(sized(usual, soak: 4))
        case .kubernetes: .seconds(sized(usual, soak: 13))
        default: .seconds(sized(usual, soak: 27))
        }
    }

    /// Waits until no read has come for `time`. A slow machine only delays that, whereas it could change a count.
    private func waitForPauseInReads(of time: Duration, in scene: any Scene) async throws {
        var count = scene.count(of: .status)
        var lastRead = ContinuousClock.now
        try await waitUntil("\(time) without a read", details: { "after \(count) reads" }) {
            let now = ContinuousClock.now
            let latestCount = scene.count(of: .status)
            if latestCount == count { return now - lastRead >= time }
            count = latestCount
            lastRead = .now
            return false
        }
    }

    @Test(arguments: TestedStore.servers, Hold.allCases)
    func `dlock wait reads a held lock only rarely, and ends when it is free`(_ store: TestedStore, _ hold: Hold)
        async throws
    {
        try await store.withScene(isConnected: false) { scene in
            let tool = try scene.target.tool(ClientOptions(hosts: scene.network.address))
            let start = ContinuousClock.now
            var waiter: RunningProcess?
            try await holding(hold, in: scene) {
                waiter = try tool.start("wait", scene.name)
                try await waiter?.waitForErrors("waiting for")
                let quietTime = quietTime(on: store, hold)
                try await waitForPauseInReads(of: quietTime, in: scene)
                let count = scene.count(of: .status)
                #expect(count > 0)
                // After a long pause the next regular read is near, and would hide a missed notification.
                if quietTime > .seconds(5) {
                    try await waitUntil("a regular read") { scene.count(of: .status) > count }
                }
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
