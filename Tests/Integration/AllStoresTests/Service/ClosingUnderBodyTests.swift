import DistributedLocksTesting
import LockStores
import Logging
import ServiceLifecycle
import TestSupport
import Testing

@testable import DistributedLocks
@testable import ServerSupport

/// A service that closes on a real store while a body ignores its cancellation.
@Suite(.timeLimit(.minutes(10))) struct ClosingUnderBodyTests {
    private struct Failure: Error {}

    private struct Work: Service {
        let body: @Sendable () async throws -> Void

        func run() async throws { try await body() }
    }

    @Test(arguments: TestedStore.allCases)
    func `A service group that fails ends its waits, and keeps the lock of a body`(_ store: TestedStore) async throws {
        try await store.withURL { url in
            let locks = try LockService(url: url)
            let rival = try LockService(url: url)
            let (failure, step) = (Latch<Void>(), Latch<Void>())
            let started = Latch<Void>()
            let worker = Work {
                try await locks.withLock("a") {
                    started.open(())
                    _ = await step.value(for: step.enter())
                }
            }
            let failing = Work {
                try await failure.value()
                throw Failure()
            }
            let group = ServiceGroup(services: [locks, worker, failing], logger: Logger(label: "app"))
            let run = Task { try await group.run() }
            try await started.value()
            // Outside the group, so that only closing can end them.
            let waiter = Task { try await locks.withLock("a") {} }
            let observer = Task { for await _ in try locks.election("a").leaders {} }
            try await waitUntil("the waiter") { try await rival.status(of: "a").waiters.count == 1 }

            failure.open(())
            await #expect(throws: LockError.closed(store: locks.store.label)) { try await waiter.value }
            try await observer.value
            await locks.close()
            try await waitUntil("the withdrawal") { try await rival.status(of: "a").waiters.isEmpty }
            #expect(try await rival.lock("a").tryAcquire() == nil)

            step.open(())
            await #expect(throws: Failure.self) { try await run.value }
            await #expect(throws: LockError.self) { try await locks.status(of: "a") }
            try await rival.withLock("a", timeout: waitTimeout) {}
            await rival.close()
        }
    }

    @Test(arguments: TestedStore.allCases)
    func `A job that finishes during closing has its end recorded`(_ store: TestedStore) async throws {
        try await store.withURL { url in
            try await closing(all: [try LockService(url: url), try LockService(url: url)]) { services in
                let (locks, reader) = (services[0], services[1])
                let name = try LockName("a")
                await #expect(throws: LockError.lost(name, .closed)) {
                    try await locks.lock(name).once(in: "1") { lease in
                        try await locks.record(lease) { await locks.close() }
                    }
                }
                #expect(try await reader.lock(name).lastRun()?.end?.code == 0)
                // The job's own record has a slot. It gets only a second, so `RerunTests` checks it on a manual clock.
                let recorded = try await reader.history(of: name).filter { $0.slot == nil }
                #expect(recorded.map(\.outcome) == [.ended(code: 0)])
            }
        }
    }

    /// No real body can start without a server, so the test only counts one.
    @Test(arguments: ["redis://127.0.0.1:1", "zookeeper://127.0.0.1:1", "postgres://app@127.0.0.1:1/shop"])
    func `A wait for a connection ends while a body keeps the store open`(_ url: String) async throws {
        let locks = try LockService(url: url + "?connect-wait=1h")
        let waiter = Task { try await locks.withLock("a", timeout: .seconds(3_600)) {} }
        try await waitUntil("the request") { locks.keeper.requests.count == 1 }
        locks.keeper.usage.bodies.begin()
        await locks.close()
        await #expect(throws: LockError.closed(store: locks.store.label)) { try await waiter.value }
        locks.keeper.usage.bodies.end()
        await locks.close()
    }
}
