import Foundation
import Testing

@testable import DistributedLocks

@Suite struct LocalizedErrorTests {
    @Test func `The localized description of each public error is its own sentence`() async throws {
        let lock = try LockService(MemoryStore()).lock("deploy")
        let slot = try await lock.once(in: "v1") { _ in }
        guard case .alreadyDone(let run) = try await lock.once(in: "v1", { _ in }) else {
            Issue.record("it ran again after \(slot)")
            return
        }
        let errors: [any Error] = [
            JobFailedError(
                name: lock.name,
                run: OnceRun(slot: .named("a"), began: .init(microseconds: 0), holder: Holder())
            ),
            SupersededError(name: lock.name, sequence: 3, supersededBy: 5),
            OnceMarkError(name: lock.name, slot: run.slot, reason: .closed(store: "memory")),
        ]
        for error in errors { #expect(error.localizedDescription == "\(error)") }
    }
}
