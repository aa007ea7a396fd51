import DistributedLocks
import Testing

@testable import DLockCommands

@Suite struct SuccessorWatchTests {
    /// The holder is a rerun of 5, and 7 is stored. With `--rerun` a lower number stays in the queue.
    @Test(arguments: [
        ("--sequence=8 x", true), ("--sequence=7 x", true), ("--sequence=7 --next x", true), ("x", false),
        ("--sequence=4 --rerun x", false), ("--sequence=6 --rerun x", false), ("--sequence=8 --also=x y", false),
    ])
    func `A successor has at least the stored number of the same name`(line: String, isSuccessor: Bool) async throws {
        let service = LockService(MemoryStore())
        let queued = Latch<Void>()
        @Sendable func acquire(_ line: String) async throws -> LeaseGroup {
            let words = line.split(separator: " ").map { ByteString(String($0)) }
            let locks = try RequestedLocks(Invocation.read(words + ["true"]).request, in: service)
            return try await locks.acquire(timeout: nil, onQueued: { _, _ in queued.open(()) }, beforeWaiting: { _ in })
        }
        try await acquire("--sequence=7 x").release()
        let held = try await acquire("--sequence=5 --rerun x")
        async let waiter = acquire(line)
        try await queued.value()

        let name = try LockName("x")
        let successors = try await SuccessorWatch(service: service, name: name, number: 5).successors(at: name)
        #expect(successors.count == (isSuccessor ? 1 : 0))
        await held.release()
        try await waiter.release()
        await service.close()
    }
}
