import DistributedLocks
import DistributedLocksTesting
import Testing

/// Reports to a holder that other claims wait.
@Suite struct ContentionTests {
    private let service = LockService(MemoryStore())
    private let reports = Recorder<Int>()

    private func observe(_ lease: Lease, as number: Int) { lease.onContention { [reports] in reports.add(number) } }

    /// Waits for a lock in another task, which is queued when this returns.
    private func queue(_ lock: DistributedLock, behind others: Int = 0) async throws -> Task<Lease, any Error> {
        let task = Task { try await lock.acquire() }
        while try await service.status(of: lock.name).waiters.count <= others { await Task.yield() }
        return task
    }

    /// Waits until holders have got so many reports. The queue shows a waiter a moment before its holders get the
    /// report.
    private func reports(times count: Int) async -> [Int] {
        while reports.count < count { await Task.yield() }
        return reports.all
    }

    @Test func `A holder gets one report that another claim waits, also if one waited from the beginning`() async throws
    {
        let lock = try service.lock("a")
        let first = try await lock.acquire()
        observe(first, as: 1)
        #expect(reports.all.isEmpty)
        let second = try await queue(lock)
        #expect(await reports(times: 1) == [1])
        let third = try await queue(lock, behind: 1)
        #expect(reports.all == [1])
        await first.release()
        observe(try await second.value, as: 2)
        #expect(reports.all == [1, 2], "the third claim waits already")
        await (try await second.value).release()
        observe(try await third.value, as: 3)
        #expect(reports.all == [1, 2])
        let fourth = try await queue(lock)
        #expect(await reports(times: 3) == [1, 2, 3])
        await (try await third.value).release()
        await (try await fourth.value).release()
    }

    @Test func `All readers get a report of a writer that waits, and no holder that has released its lease does`()
        async throws
    {
        let lock = try service.readWriteLock("a")
        let readers = [try await lock.read.acquire(), try await lock.read.acquire(), try await lock.read.acquire()]
        for (number, reader) in readers.enumerated() { observe(reader, as: number) }
        await readers[1].release()
        let writer = try await queue(lock.write)
        #expect(await reports(times: 2).sorted() == [0, 2])
        for reader in readers { await reader.release() }
        await (try await writer.value).release()
    }
}
