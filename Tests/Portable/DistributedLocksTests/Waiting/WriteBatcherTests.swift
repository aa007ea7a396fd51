import DistributedLocksTesting
import Testing

@testable import DistributedLocks

@Suite struct WriteBatcherTests {
    private struct Refusal: Error {}

    private let clock = ManualClock()
    private let batcher = WriteBatcher<Int>()
    private let writes = Recorder<[Int]>()

    /// Submits a change whose write takes a second. A write fails if it has a negative change.
    private func submit(_ change: Int, to name: String = "a") async -> Task<Void, any Error> {
        let task = Task {
            try await batcher.submit(change, to: LockName(name)) { changes in
                try await clock.sleep(for: .seconds(1))
                if changes.contains(where: { $0 < 0 }) { throw Refusal() }
                writes.add(changes)
            }
        }
        await clock.advance(by: .zero)
        return task
    }

    @Test func `Changes that arrive during a write share the next one, in order and by name`() async throws {
        let tasks = await [submit(1), submit(2), submit(3), submit(4, to: "b")]
        await clock.advance(by: .seconds(2))
        for task in tasks { try await task.value }
        #expect(Set(writes.all) == [[1], [2, 3], [4]])
    }

    @Test func `If the writing caller is cancelled, the next one writes the changes of the others`() async throws {
        let tasks = await [submit(1), submit(2), submit(3), submit(4)]
        await clock.advance(by: .milliseconds(1_500))
        tasks[1].cancel()
        await clock.advance(by: .seconds(2))
        await #expect(throws: CancellationError.self) { try await tasks[1].value }
        try await tasks[2].value
        try await tasks[3].value
        #expect(writes.all == [[1], [3, 4]])
    }

    @Test func `A failed write fails its callers, and no later one`() async throws {
        let tasks = await [submit(1), submit(-2), submit(3)]
        await clock.advance(by: .milliseconds(1_500))
        let later = await submit(4)
        await clock.advance(by: .seconds(2))
        await #expect(throws: Refusal.self) { try await tasks[1].value }
        await #expect(throws: Refusal.self) { try await tasks[2].value }
        try await later.value
        #expect(writes.all == [[1], [4]])
    }
}
