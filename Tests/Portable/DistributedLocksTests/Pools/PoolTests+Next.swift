import DistributedLocksTesting
import Testing

@testable import DistributedLocks

// In a pool (a set of named resources), a request with `LockOptions.goesNext` passes the ordinary waiters. It passes
// neither a holder nor a drain: an exclusive lock on `gpu`, which takes the whole pool. `gpu:pool:0` is the lock of
// resource 0.
//
// `request(list)` starts a task that takes resources from the pool `gpu`, and holds them until `end`. `grants` lists
// the resources granted so far. `client()` makes another client, whose connection `line` takes injected faults.
extension PoolTests {
    @Test func `A request that goes next takes a free resource that a larger request waits for`() async throws {
        let holder = try await request([0])
        let large = try await request([0, 1], count: 2)
        let urgent = try locks.pool("gpu", of: [1], options: LockOptions(goesNext: true))
        #expect(try await urgent.withResourceIfAvailable { gpu, _ in gpu } == 1)
        let next = try await request([1], options: LockOptions(goesNext: true))
        #expect(grants.all == [0, 1])
        await end(holder, large, next)
        #expect(try await store.list().isEmpty)
    }

    @Test func `A request that goes next waits for a drain, and is the first after it`() async throws {
        let drain = try await locks.lock("gpu").acquire()
        let ordinary = try await request([0])
        let next = try await request([0], options: LockOptions(label: "repair", goesNext: true))
        #expect(grants.all == [])
        await drain.release()
        await clock.advance(by: .zero)
        #expect(try await locks.status(of: "gpu").holders.map(\.holder.label) == ["repair"])
        await end(ordinary, next)
    }

    @Test func `A request that goes next starts no work under a grant that was taken from it meanwhile`() async throws {
        let (line, paused) = client()
        let holder = try await request([0])
        let next = try await request([0], on: paused, options: LockOptions(goesNext: true))
        try line.inject(.stalledRequest, into: .renew)
        await end(holder)
        _ = try await locks.forceRelease("gpu:pool:0")
        let other = try await locks.lock("gpu:pool:0").acquire()
        line.resume()
        await clock.advance(by: .zero)
        #expect(grants.all == [0])
        await other.release()
        await clock.advance(by: .zero)
        #expect(grants.all == [0, 0])
        await end(next)
    }

    /// A ticket is a waiter's entry in the pool's queue. `goesNext` is stored in its label as `dlock-next`, so the same
    /// text in a user's label has to be altered.
    @Test func `A label that equals the mark dlock-next does not make its ticket go next`() {
        let list = [ResourceName("0".utf8)]
        let text = PoolTicket(list: list, label: "dlock-next").text(limit: 256)
        #expect(PoolTicket(of: Holder(label: text)) == PoolTicket(list: list, label: "dlock_next"))
    }

    @Test func `A request that goes next leaves nothing after its timeout`() async throws {
        let holder = try await request([0])
        let next = try await request([0], timeout: .seconds(1), options: LockOptions(goesNext: true))
        await clock.advance(by: .seconds(1))
        let error = await #expect(throws: LockError.self) { try await next.value }
        #expect(error?.isConflict == true)
        await end(holder)
        #expect(try await store.list().isEmpty)
    }
}
