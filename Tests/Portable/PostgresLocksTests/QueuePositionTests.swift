import DistributedLocks
import Testing

@testable import PostgresLocks

/// A waiter on PostgreSQL estimates from its queue position how soon its turn can come. That decides how often it polls
/// behind a connection pooler, and when it parks: closes its connection while the server is short of them, and keeps
/// its place. Waiters far back should save connections, without delaying the hand-over at the front. `ahead` is the
/// number of earlier waiters.
@Suite struct QueuePositionTests {
    private func time(_ seconds: Int) -> LeaseClock.Instant { .init(offset: .seconds(seconds)) }

    private func position(ahead: Int, deadline: Int? = nil) throws -> QueuePosition {
        let claim = LockClaim(name: try LockName("a"), mode: .exclusive, owner: OwnerID(high: 0, low: 1))
        var position = QueuePosition(claim, deadline: deadline.map(time))
        position.update(ahead: ahead, at: time(0))
        return position
    }

    @Test func `Only the first two waiters poll while a queue stands still`() throws {
        #expect(
            try (0...2).map { try position(ahead: $0).pollInterval(at: time(60)) } == [
                .milliseconds(50), .milliseconds(500), nil,
            ]
        )
        var waiter = try position(ahead: 9)
        waiter.update(ahead: 9, at: time(60))
        #expect(waiter.pollInterval(at: time(60)) == nil)
        waiter.update(ahead: 8, at: time(60))
        #expect(waiter.pollInterval(at: time(60)) == .milliseconds(200))
        #expect(waiter.pollInterval(at: time(65)) == .milliseconds(2_500))
    }

    /// With `used` of 100 connections in use, `first` is the first position that parks; `nil` if none does.
    @Test(arguments: [(50, nil), (51, 30), (80, 2), (90, 2), (91, 0)] as [(Int, Int?)])
    func `The fuller the server, the nearer to the front of the queue waiters park`(used: Int, first: Int?) throws {
        #expect(try (0...256).first { try position(ahead: $0).shouldPark(used: used, of: 100, at: time(0)) } == first)
    }

    @Test func `Even the first waiter parks if it has the last of a few connections`() throws {
        #expect(try position(ahead: 0).shouldPark(used: 4, of: 4, at: time(0)))
    }

    @Test func `The front of a moving queue does not park while any connection is free`() throws {
        var waiter = try position(ahead: 3)
        waiter.update(ahead: 1, at: time(2))
        #expect(!waiter.shouldPark(used: 99, of: 100, at: time(2)))
        #expect(waiter.shouldPark(used: 100, of: 100, at: time(2)))
        #expect(waiter.shouldPark(used: 99, of: 100, at: time(7)))
    }

    @Test func `A parked waiter returns before its turn and before its timeout`() throws {
        #expect(try position(ahead: 100).parkingTime(at: time(0)) == .seconds(10))
        #expect(try position(ahead: 100, deadline: 3).parkingTime(at: time(0)) == .milliseconds(2_500))
        #expect(try position(ahead: 2).parkingTime(at: time(600)) == .seconds(5))
    }

    /// A store that will soon need its connection again is busy, and does not park. Two reads within 2 s make it busy
    /// for 2 s, and a release for 10 s.
    @Test func `Repeated reads or a release keep a store from parking, and a single read does not`() {
        var use = RecentUse()
        let busy = [
            (Request.Operation.status, 0), (.status, 1), (.acquire, 5), (.release, 6), (.status, 15), (.status, 20),
        ].map {
            use.record($0, at: time($1))
            return use.isBusy(at: time($1))
        }
        #expect(busy == [false, true, false, true, true, false])
    }

    @Test func `In a slow queue a parked waiter returns when it expects to be first`() throws {
        var waiter = try position(ahead: 12)
        waiter.update(ahead: 12, at: time(60))
        waiter.update(ahead: 9, at: time(63))
        #expect(waiter.parkingTime(at: time(63)) == .seconds(5))
        waiter.update(ahead: 4, at: time(68))
        #expect(waiter.parkingTime(at: time(68)) == .seconds(4))
    }

    /// The size of the pooler's pool is unknown, so a queue that stands still is the only sign that it is full.
    @Test func `Behind a session pooler the first two waiters park only after a long standstill`() throws {
        let parks = try [(1, 9), (1, 10), (2, 2), (2, 3)].map { ahead, seconds in
            try position(ahead: ahead).shouldParkBehindPooler(hasParked: false, at: time(seconds))
        }
        #expect(parks == [false, true, false, true])
        #expect(try position(ahead: 0).parkingTime(isPooled: true, at: time(600)) == .seconds(1))
    }
}
