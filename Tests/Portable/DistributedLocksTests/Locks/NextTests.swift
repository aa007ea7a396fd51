import DistributedLocksTesting
import Foundation
import Testing

@testable import DistributedLocks

/// A request with `LockOptions.goesNext` passes all ordinary waiters of a lock, but not earlier requests of its own
/// kind. Fencing tokens rise with each grant, so they show the order in which requests were served.
@Suite struct NextTests {
    private let clock = ManualClock()
    private let locks: LockService

    init() { locks = LockService(MemoryStore(clock: clock.leaseClock), configuration: .testing()) }

    @Test(arguments: [LockMode.exclusive, .shared, .permit(of: 2)], [["a"], ["a", "b"]])
    func `Requests that go next are served first, and in their own order`(mode: LockMode, names: [String]) async throws
    {
        let holder = try await locks.lock("a").acquire()
        var waiters: [Task<FencingToken, any Error>] = []
        for goesNext in [false, true, false, true] {
            let options = LockOptions(goesNext: goesNext)
            let group = try LockGroup(
                names.map { DistributedLock(service: locks, name: try LockName($0), mode: mode, options: options) }
            )
            waiters.append(Task { try await group.withLock { $0.leases[0].fencingToken } })
            await clock.advance(by: .zero)
        }
        await holder.release()
        var tokens: [FencingToken] = []
        for index in [1, 3, 0, 2] { tokens.append(try await waiters[index].value) }
        #expect(tokens == tokens.sorted())
    }

    @Test func `A reader that goes next joins the readers, past a waiting writer`() async throws {
        let lock = try locks.readWriteLock("a")
        let reader = try await lock.read.acquire()
        let writer = Task { try await lock.write.withLock { $0.fencingToken } }
        await clock.advance(by: .zero)

        let urgent = try locks.readWriteLock("a", options: LockOptions(goesNext: true)).read
        let next = Task { try await urgent.withLock { $0.fencingToken } }
        await clock.advance(by: .zero)
        #expect(try await locks.status(of: "a").waiters.count == 1)
        await reader.release()
        let first = try await next.value
        #expect(try await writer.value > first)
    }

    @Test(arguments: [nil, "fix", "a,b"] as [String?], [false, true])
    func `A status shows goesNext separately from the label and the sequence`(label: String?, hasSequence: Bool)
        async throws
    {
        let lock = try locks.lock("a", options: LockOptions(label: label, goesNext: true))
        let lease = try await hasSequence ? lock.acquire(sequence: 7) : lock.acquire()
        let status = try await locks.status(of: "a")
        let holder = try #require(status.holders.first?.holder)
        #expect(holder.goesNext)
        #expect(holder.label == label)
        #expect(holder.sequence == (hasSequence ? 7 : nil))
        #expect(try JSONDecoder().decode(LockStatus.self, from: JSONEncoder().encode(status)) == status)
        await lease.release()
    }

    /// The flag is stored as a mark in the holder's label, whose limit is 1,024 bytes: 512 times "é".
    @Test func `goesNext cuts the longest label to fit its mark, and a longer label is refused`() async throws {
        var options = LockOptions(label: String(repeating: "é", count: 512), goesNext: true)
        let label = try await locks.lock("a", options: options).withLock { $0.holder.label }
        #expect(label == String(repeating: "é", count: 506))
        options.label?.append("x")
        let tooLong = try locks.lock("a", options: options)
        await #expect(throws: LockError.self) { try await tooLong.acquire() }
    }
}
