import DistributedLocks
import DistributedLocksTesting
import LockStores
import TestSupport
import Testing

@testable import ServerSupport

/// Checks one `LockService` that many tasks use at once, on a healthy store: closing must leave no claim (holder or
/// waiter) behind, and a burst of timeouts must not starve other work.
@Suite(.serialized, .timeLimit(.minutes(10))) struct ServiceTests {
    /// The long TTL keeps expiry from hiding a claim that was left behind.
    private func open(_ url: String) throws -> LockService {
        var configuration = LockConfiguration()
        configuration.ttl = .seconds(600)
        return try LockService(url: url, configuration: configuration)
    }

    @Test(arguments: TestedStore.allCases)
    func `Closing under load leaves no claim, also in a cancelled task`(_ store: TestedStore) async throws {
        try await store.withURL { url in
            let observer = try open(url)
            var checked = 0
            // Six rounds (100 with `--soak`), and more if none of them could be checked.
            for round in 0..<100 where round < sized(6, soak: 100) || checked == 0 {
                let (locks, grants) = (try open(url), Recorder<Int>())
                let work = (0..<6).map { number in
                    Task { while true { try await locks.withLock("\(round)/\(number % 4)") { grants.add(number) } } }
                }
                try await waitUntil("work") { grants.count > 10 }
                let start = ContinuousClock.now
                await Task {
                    if round.isMultiple(of: 2) { withUnsafeCurrentTask { $0?.cancel() } }
                    await locks.close()
                }.value
                // Closing gives up on a server that stalls for a second, and may then leave claims.
                let wasHealthy = .now - start < .seconds(1)
                for task in work {
                    switch await task.result {
                    case .failure(LockError.closed), .failure(LockError.lost(_, .closed)): break
                    case let other: Issue.record("\(other)")
                    }
                }
                let left = try await observer.list().filter { $0.name.text.hasPrefix("\(round)/") }
                #expect(left.isEmpty || !wasHealthy)
                if wasHealthy { checked += 1 }
            }
            #expect(checked > 0)
            await observer.close()
        }
    }

    /// A detached lease belongs to no process. `withLease` borrows it: it runs a body under the lease, but does not
    /// release it.
    @Test(arguments: TestedStore.withDetachedLeases)
    func `Borrowers of a detached lease share a claim that survives closing, and a release ends it for all`(
        _ kind: TestedStore
    ) async throws {
        try await kind.withURL { url in
            let (store, locks) = (
                try StoreRegistry.standard.store(at: url).open(LockConfiguration().logger), try open(url)
            )
            let lease = try await locks.lock("deploy").acquire().detach()
            await #expect(throws: LockError.lost(lease.name, .closed)) {
                try await LockService(store).withLease(lease) { _ in await store.close() }
            }
            let states = Recorder<LeaseState>()
            try? await locks.withLease(lease) { outer in
                try await locks.withLease(lease) { _ in }
                states.add(outer.state)
                try await locks.release(lease)
                states.add(outer.state)
            }
            #expect(states.all.first?.isValid == true && states.all.last == .lost(.ended))
            #expect(try await locks.list().isEmpty)
            await locks.close()
        }
    }

    @Test(arguments: [TestedStore.redis, .postgres, .zookeeper])
    func `Waits that expire together time out, while other names and renewals are served`(_ store: TestedStore)
        async throws
    {
        try await store.withURL { url in
            let (locks, count) = (try open(url), sized(1_000, soak: 5_000))
            let held = try await locks.lock("busy").acquire()
            let rounds = Recorder<Void>()
            // Work on other names. Each of its requests fails if the burst delays it by the request timeout.
            let other = Task {
                while true {
                    try await locks.withLock("other", timeout: .zero) {}
                    if locks.capabilities.detachesLeases {
                        try await locks.release(locks.lock("renewed").acquire(timeout: .zero).detach())
                    }
                    rounds.add(())
                    try await Task.sleep(for: .milliseconds(200))
                }
            }
            let outcomes = await withTaskGroup { group in
                for _ in 0..<count {
                    group.addTask {
                        do {
                            return try await locks.withLock("busy", timeout: .seconds(3)) { "granted" }
                        } catch LockError.timedOut {
                            return "timed out"
                        } catch {
                            return "\(error)"
                        }
                    }
                }
                return await group.reduce(into: [:]) { $0[$1, default: 0] += 1 }
            }
            #expect(outcomes == ["timed out": count])
            await locks.drain()
            other.cancel()
            await #expect(throws: CancellationError.self) { try await other.value }
            #expect(rounds.count > 0)
            try held.checkHeld()
            #expect(try await locks.status(of: "busy").waiters.isEmpty)
            await locks.close()
        }
    }
}
