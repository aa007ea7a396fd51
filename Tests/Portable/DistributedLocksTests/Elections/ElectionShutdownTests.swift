import DistributedLocksTesting
import ServiceLifecycle
import ServiceLifecycleTestKit
import Testing

@testable import DistributedLocks

/// Leader election during a graceful shutdown of ServiceLifecycle. A standby (a candidate that waits for leadership)
/// and an observer end at once. A leader is not cancelled, and keeps its lock until its work returns. `clock.settle`
/// waits for a condition without moving the clock.
@Suite struct ElectionShutdownTests {
    private struct Candidate: Service {
        let election: Election

        func run() async throws {
            do {
                try await election.lead { _ in _ = Issue.record("a standby has led") }
            } catch is CancellationError {}
        }
    }

    private let clock = ManualClock()
    private let store: FaultyStore
    private let locks: LockService

    init() {
        store = FaultyStore(MemoryStore(clock: clock.leaseClock))
        locks = LockService(store, configuration: .testing())
    }

    @Test func `A standby in a service group ends, and leaves the queue`() async throws {
        let leader = try await locks.lock("e").acquire()
        let group = ServiceGroup(
            services: [Candidate(election: try locks.election("e"))],
            logger: locks.configuration.logger
        )
        let run = Task { try await group.run() }
        #expect(try await clock.settle { try await locks.status(of: "e").waiters.count == 1 })
        await group.triggerGracefulShutdown()
        try #require(try await clock.settle { try await locks.status(of: "e").waiters.isEmpty })
        try await run.value
        #expect(await leader.release() == .released)
    }

    @Test func `A graceful shutdown ends a candidate while the store fails`() async throws {
        try store.keepInjecting(.refusal(.storeFailed(store: "s", reason: "full")), into: [.acquire])
        await testGracefulShutdown { trigger in
            let candidate = Task { try await locks.election("e").lead { _ in } }
            #expect(await clock.settle { store.callCount(of: .acquire) == 1 })
            trigger.triggerGracefulShutdown()
            await #expect(throws: CancellationError.self) { try await candidate.value }
        }
    }

    @Test func `A leader sees the shutdown, and finishes while it leads`() async throws {
        let result = try await testGracefulShutdown { trigger in
            try await locks.election("e").lead { leadership in
                trigger.triggerGracefulShutdown()
                try await gracefulShutdown()
                try Task.checkCancellation()
                try leadership.checkLeading()
                return "finished"
            }
        }
        #expect(result == "finished")
        #expect(try await locks.list().isEmpty)
    }

    @Test func `A leader that resigns during the shutdown does not campaign again`() async throws {
        _ = await testGracefulShutdown { trigger in
            await #expect(throws: CancellationError.self) {
                try await locks.election("e").lead { leadership in
                    trigger.triggerGracefulShutdown()
                    await leadership.resign()
                }
            }
        }
        #expect(store.callCount(of: .acquire) == 1)
    }

    @Test func `The sequence of leaders ends on graceful shutdown`() async throws {
        let (election, seen) = (try locks.election("e"), Recorder<String>())
        await testGracefulShutdown { trigger in
            let observer = Task {
                for await _ in election.leaders { seen.add("leader") }
                seen.add("end")
            }
            await clock.advance(by: .seconds(1))
            trigger.triggerGracefulShutdown()
            #expect(await clock.settle { seen.all == ["leader", "end"] })
            observer.cancel()
        }
    }
}
