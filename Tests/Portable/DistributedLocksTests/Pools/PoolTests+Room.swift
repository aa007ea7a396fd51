import COneThread
import DistributedLocksTesting
import Testing

@testable import DistributedLocks

// A waiter of a pool need not wait for its turn while there are enough free resources for it and all waiters ahead. In
// these tests the first waiter is slow: it has joined the queue, and its read of the pool stalls until `resume()`.
extension PoolTests {
    private func slowRequest(_ list: [Int], count: Int = 1) async throws -> (FaultyStore, Task<Void, any Error>) {
        let (line, slow) = client()
        try line.inject(.stalledRequest, into: .status)
        return (line, try await request(list, count: count, on: slow))
    }

    @Test(arguments: [1, 2]) func `Waiters pass a slow one while there is room, and leave it what it needs`(count: Int)
        async throws
    {
        let list = [0, 1, 2, 3]
        let (line, first) = try await slowRequest(list, count: count)
        var tasks = [first]
        for _ in 0..<4 { tasks.append(try await request(list)) }
        #expect(grants.all == Array(count..<4))
        line.resume()
        await clock.advance(by: .zero)
        #expect(grants.all == Array(count..<4) + Array(0..<count))
        await end(tasks)
        #expect(try await store.list().isEmpty)
    }

    @Test(arguments: [[1, 2, 3], [3, 2, 1, 0], Array(0..<400)])
    func `No waiter passes one with another list that overlaps, or may overlap`(list: [Int]) async throws {
        let (line, first) = try await slowRequest(list)
        let second = try await request([0, 1, 2, 3])
        #expect(grants.all == (list.count == 3 ? [0] : []))
        line.resume()
        await end(first, second)
    }

    /// The locked resource has no entry, so it looks free, and there seems to be room for the second request.
    @Test func `No waiter passes one that waits for a resource which is locked by its own name`() async throws {
        let repair = try await locks.lock("gpu:pool:0").acquire()
        let holders = [try await request([1]), try await request([2])]
        let (line, slow) = client()
        let first = try await request([0, 1, 2], on: slow)
        try line.keepInjecting(.stalledRequest, into: [.status])
        await end(holders)
        let second = try await request([0, 1, 2])
        #expect(grants.all == [1, 2])
        line.heal()
        line.resume()
        await clock.advance(by: .seconds(1))
        #expect(grants.all == [1, 2, 1, 2])
        await end(first, second)
        await repair.release()
    }

    @Test func `No waiter passes one that has waited for seconds, as after an outage`() async throws {
        let (line, first) = try await slowRequest([0, 1, 2, 3])
        let later = UnixTime(microseconds: locks.configuration.wallClock.now.microseconds + 6_000_000)
        let configuration = LockConfiguration.testing {
            $0.random = RandomSource(SeededGenerator(seed: 3))
            $0.wallClock = WallClock { later }
        }
        let newcomer = LockService(store, configuration: configuration)
        let second = try await request([0, 1, 2, 3], on: newcomer)
        #expect(grants.all == [])
        line.resume()
        await clock.advance(by: .seconds(1))
        #expect(grants.all == [0, 1])
        await end(first, second)
    }

    @Test func `No waiter takes a resource from a drain`() async throws {
        let holder = try await request([0, 1, 2, 3])
        let (line, first) = try await slowRequest([0, 1, 2, 3])
        let drain = Task { try await locks.lock("gpu").withLock { _ in grants.add(-1) } }
        await clock.advance(by: .zero)
        let second = try await request([0, 1, 2, 3])
        await end(holder)
        #expect(grants.all == [0, -1])
        line.resume()
        await end(first, second, drain)
    }

    enum Ending: CaseIterable {
        case cancellation, timeout, closing
    }

    /// The request ends while it reads the pool, while it locks a resource, or while it adds the entry.
    @Test(arguments: Ending.allCases, 2...5) func `A waiter that ends while it looks for room leaves nothing`(
        _ ending: Ending,
        afterTrips trips: Int
    ) async throws {
        let list = [0, 1, 2, 3]
        let (line, first) = try await slowRequest(list)
        let (slowLine, other) = client(3)
        let trip = Duration.milliseconds(100)
        try slowLine.keepInjecting(.delayedReply(trip), into: [.status])
        try slowLine.keepInjecting(.delayedRequest(trip), into: [.acquire])
        let end = trip * trips - trip / 2
        let second = try await request(list, on: other, timeout: ending == .timeout ? end : nil)
        await clock.advance(by: end)
        if ending == .cancellation { second.cancel() }
        let closing = Task { if ending == .closing { await other.close() } }
        await clock.advance(by: .seconds(2))
        // A grant that is on its way at the timeout still counts.
        #expect(ending == .timeout || grants.all == [])
        second.cancel()
        await clock.advance(by: .seconds(1))
        line.resume()
        await self.end(first, second)
        await closing.value
        #expect(try await store.list().isEmpty)
    }

    /// Each read of the slow client stalls until its turn to go on, while other requests come and go. Whatever they have
    /// taken by then, the slow request finds its resources without waiting for a release.
    @Test(arguments: 0..<6 as Range<UInt64>) func `Random later requests never take what a slow waiter needs`(
        seed: UInt64
    )
        async throws
    {
        var random = SeededGenerator(seed: seed)
        let list = Array(0..<8)
        let needed = Int.random(in: 1...4, using: &random)
        let (line, first) = try await slowRequest(list, count: needed)
        var tasks: [Task<Void, any Error>] = []
        for _ in 0..<12 {
            if Int.random(in: 0..<3, using: &random) == 0, let index = tasks.indices.randomElement(using: &random) {
                await end(tasks.remove(at: index))
            }
            tasks.append(try await request(list, count: .random(in: 1...2, using: &random)))
            #expect(try await locks.status(of: "gpu").holders.count <= list.count - needed)
        }
        #expect(grants.count > 0)
        let before = grants.count
        line.resume()
        await clock.advance(by: .zero)
        #expect(grants.count >= before + needed)
        await end(tasks + [first])
        #expect(try await store.list().isEmpty)
    }

    @Test(.enabled(if: dlock_has_one_thread(), "needs DLOCK_ONE_THREAD"))
    func `A burst of tries shares its reads`() async throws {
        let holder = try await request([0])
        let (line, other) = client()
        try line.keepInjecting(.delayedRequest(.milliseconds(1)), into: [.status])
        let pool = try other.pool("gpu", of: [0])
        let tries = (0..<100).map { _ in Task { try await pool.withResourceIfAvailable { resource, _ in resource } } }
        for _ in 0..<20 { await clock.advance(by: .milliseconds(1)) }
        for attempt in tries { #expect(try await attempt.value == nil) }
        // Alone, each try reads three times.
        #expect(line.callCount(of: .status) < 20)
        await end(holder)
    }
}
