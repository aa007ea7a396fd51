import COneThread
import DistributedLocksTesting
import Testing

@testable import DistributedLocks

extension PoolTests {
    @Test(.enabled(if: dlock_has_one_thread(), "needs DLOCK_ONE_THREAD"))
    func `Waiters for their own busy devices read nothing when another device changes`() async throws {
        let (line, lab) = client()
        var tasks: [Task<Void, any Error>] = []
        for device in 0..<6 { tasks.append(try await request([device])) }
        for device in 0..<6 { tasks.append(try await request([device], on: lab)) }
        let reads = line.callCount(of: .status)
        await end(try await request([9]))
        #expect(line.callCount(of: .status) == reads)

        await end(tasks[3])
        #expect(grants.all.suffix(2) == [9, 3])
        await end(tasks)
    }

    @Test func `A waiter sees the offer of the earlier waiter that has got its resource`() async throws {
        let holders = [try await request([0]), try await request([1])]
        let first = try await request([1])
        let asked = Recorder<Void>()
        let earlier = Task {
            try await locks.pool("gpu", of: [0, 1]).withResource { _, lease in
                try await clock.sleep(for: .seconds(1))
                lease.onContention { asked.add(()) }
                try await clock.sleep(for: .seconds(1_000))
            }
        }
        await clock.advance(by: .zero)
        let waiter = try await request([0])
        await end(holders[0])
        await clock.advance(by: .seconds(2))
        #expect(asked.count == 1)
        await end(holders[1], first, earlier, waiter)
    }

    @Test func `A waiter is served although many rivals ahead of it have left unseen`() async throws {
        var tasks = [try await request([0]), try await request(Array(1...12), count: 12), try await request([1])]
        var rivals: [Task<Void, any Error>] = []
        for other in 2...11 { rivals.append(try await request([0, other])) }
        tasks.append(try await request([0, 12]))
        await end(rivals)
        await end(tasks[0])
        await clock.advance(by: .milliseconds(100))
        #expect(grants.all.suffix(2) == [12, 0])
        await end(tasks)
    }
}
