import DistributedLocksTesting
import Foundation
import Testing

@testable import DistributedLocks

/// Loops of uncontended locks, which never have to suspend, leave other tasks their turn.
@Suite struct TaskTurnsTests {
    @Test(arguments: [true, false])
    func `A turn lasts a millisecond, and after a pause a new one begins without a yield`(canQueue: Bool) {
        let turns = TaskTurns()
        let times: [(Double, Bool)] = [
            (0, false), (0.5, false), (0.9, false), (1.01, true), (1.2, false), (2.1, true),
            (50, false), (50.9, false), (100, false), (200, false), (200.5, false), (201.5, true), (202, false),
            (209, true),
        ]
        for (milliseconds, isOver) in times {
            let now = LeaseClock.Instant.at(milliseconds / 1_000)
            let step = turns.step(at: now, canQueue: canQueue)
            #expect(step == (isOver ? canQueue ? .lead : .yield : .proceed), "at \(milliseconds) ms")
            if step == .lead { turns.begin(at: now) }
        }
    }

    @Test func `Tasks queue while one that has yielded does not continue`() {
        let turns = TaskTurns()
        func step(at milliseconds: Double, canQueue: Bool = true) -> TaskTurns.Step {
            turns.step(at: .at(milliseconds / 1_000), canQueue: canQueue)
        }
        #expect([step(at: 0), step(at: 1.5), step(at: 1.6), step(at: 6.4)] == [.proceed, .lead, .proceed, .proceed])
        #expect([step(at: 6.6), step(at: 6.7, canQueue: false), step(at: 30)] == [.queue, .yield, .queue])
        turns.begin(at: .at(0.030))
        #expect([step(at: 30.5), step(at: 31.5)] == [.proceed, .lead])
    }

    @Test func `After a request that had to wait a new turn begins`() {
        let turns = TaskTurns()
        #expect(turns.step(at: .at(0), canQueue: true) == .proceed)
        turns.acquired(after: .microseconds(20), at: .at(0.000_5))
        turns.acquired(after: .milliseconds(5), at: .at(0.000_8))
        #expect(turns.step(at: .at(0.001_5), canQueue: true) == .proceed)
        #expect(turns.step(at: .at(0.001_9), canQueue: true) == .lead)
    }

    @Test func `Each task of a crowd continues`() async throws {
        let service = LockService(MemoryStore(), configuration: .testing())
        let lock = try service.lock("x")
        let holder = try await lock.acquire()
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            for _ in 0..<3_000 { tasks.addTask { await (try await lock.acquire()).release() } }
            while try await service.status(of: "x").waiters.count < 1_000 { await Task.yield() }
            await holder.release()
            try await tasks.waitForAll()
        }
        #expect(try await service.status(of: "x").isIdle)
    }

    @Test func `A task goes on beside as many loops as there are threads`() async throws {
        let service = LockService(MemoryStore(), configuration: .testing())
        let done = Latch<Void>()
        try await withThrowingTaskGroup(of: Int.self) { tasks in
            for number in 0..<ProcessInfo.processInfo.activeProcessorCount {
                let lock = try service.lock("loop-\(number)")
                tasks.addTask {
                    var rounds = 0
                    while done.current == nil, rounds < 20_000 {
                        rounds += 1
                        await (try await lock.acquire()).release()
                    }
                    return rounds
                }
            }
            tasks.addTask {
                await Task.yield()
                done.open(())
                return 0
            }
            for try await rounds in tasks {
                #expect(rounds < 20_000, "the loop ran to its end before the other's turn")
            }
        }
    }
}
