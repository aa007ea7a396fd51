import DistributedLocks
import DistributedLocksTesting
import TestSupport
import Testing

@testable import NetworkSupport

@Suite struct WaiterQueueTests {
    private static func queue(earliness: UInt64 = 0) -> WaiterQueue {
        WaiterQueue(random: RandomSource(Fixed(value: earliness)))
    }

    private static func waiter(
        _ number: UInt64,
        ttl: Duration = .milliseconds(900),
        at queuedAt: Int64 = 1,
        confirmed: LeaseClock.Instant = .at(0)
    ) throws -> Waiter {
        let claim = LockClaim(name: try LockName("a"), mode: .exclusive, owner: owner(number))
        let request = LockRequest(claim: claim, holder: Holder(), ttl: ttl, waitLimit: .unlimited)
        var claimant = Claimant(request, nonce: number)
        claimant.queuedAt = queuedAt
        return Waiter(claimant: claimant, confirmed: confirmed, contention: Contention())
    }

    /// A negative time stands for a lease without an end.
    private static func blocker(handsOver: Bool = true, remaining: Int64 = 30_000) -> Blocker {
        Blocker(handsOver: handsOver, remaining: remaining < 0 ? nil : .milliseconds(remaining), holders: [])
    }

    private static func answer(
        _ places: [HeartbeatAnswer.Place],
        handsOver: Bool = true,
        remaining: Int64 = 30_000
    ) -> HeartbeatAnswer {
        HeartbeatAnswer(blocker: blocker(handsOver: handsOver, remaining: remaining), places: places)
    }

    private static let token = HeartbeatAnswer.Place.granted(FencingToken(rawValue: 7))

    private static func owner(_ number: UInt64) -> OwnerID { OwnerID(high: 0, low: number) }

    @Test func `An empty queue has no heartbeat`() throws {
        var queue = Self.queue()
        #expect(queue.isEmpty && queue.nextHeartbeat == nil && !queue.wantsInvalidation)
        #expect(queue.nextBatch(at: .at(99)).isEmpty)
    }

    @Test func `Each waiter is confirmed every third of its own lease, and every five seconds`() throws {
        var queue = Self.queue()
        queue.admit(try Self.waiter(1, ttl: .seconds(60)), Self.blocker(), ahead: 1, at: .at(0))
        #expect(queue.nextHeartbeat == .at(5_000))
        queue.admit(try Self.waiter(2), Self.blocker(), ahead: 2, at: .at(0))
        #expect(queue.nextHeartbeat == .at(300))
        #expect(queue.nextBatch(at: .at(299)).isEmpty)
        #expect(queue.nextBatch(at: .at(300)) == [Self.owner(2)])
        _ = queue.heartbeatAnswered(
            Self.answer([.queued(ahead: 2)]),
            owners: [Self.owner(2)],
            sent: .at(300),
            at: .at(310)
        )
        #expect(queue.nextHeartbeat == .at(600))
        // Once the short lease is gone, its pace is.
        #expect(queue.remove(Self.owner(2)) != nil)
        #expect(queue.nextBatch(at: .at(600)).isEmpty && queue.nextHeartbeat == .at(5_000))
    }

    @Test func `A waiter that joins behind others sends its first heartbeat early, since they may be dead`() throws {
        var queue = Self.queue()
        queue.admit(try Self.waiter(1, ttl: .seconds(60)), Self.blocker(), ahead: 2, at: .at(0))
        #expect(queue.nextHeartbeat == .at(1_000) && queue.nextBatch(at: .at(1_000)).count == 1)
        #expect(queue.nextHeartbeat == .at(6_000))
    }

    @Test func `Waiters that are due soon share a heartbeat`() throws {
        var queue = Self.queue()
        for number in 1...3 as ClosedRange<UInt64> {
            let confirmed = LeaseClock.Instant.at(Int(number) * 50)
            let waiter = try Self.waiter(number, at: Int64(10 - number), confirmed: confirmed)
            queue.admit(waiter, Self.blocker(), ahead: 1, at: confirmed)
        }
        #expect(queue.nextHeartbeat == .at(350))
        #expect(queue.nextBatch(at: .at(350)).map(\.low) == [2, 1], "in the order of the queue")
    }

    @Test func `Heartbeats of clients spread out, and are never late`() throws {
        var early = Self.queue(earliness: .max)
        early.admit(try Self.waiter(1), Self.blocker(), ahead: 1, at: .at(0))
        let next = try #require(early.nextHeartbeat)
        #expect(next >= .at(270) && next < .at(271))
    }

    @Test func `Heartbeats have a shortest interval even for the shortest leases`() throws {
        var queue = Self.queue()
        queue.admit(try Self.waiter(1, ttl: .milliseconds(100)), Self.blocker(), ahead: 1, at: .at(0))
        #expect(queue.nextHeartbeat == .at(100))
    }

    @Test func `Only the first two waiters look when the holder's lease ends`() throws {
        var second = Self.queue()
        second.admit(try Self.waiter(1), Self.blocker(remaining: 50), ahead: 1, at: .at(0))
        #expect(second.nextHeartbeat == .at(51))
        var queue = Self.queue()
        queue.admit(try Self.waiter(1), Self.blocker(remaining: 50), ahead: 2, at: .at(0))
        #expect(queue.nextHeartbeat == .at(300))
        let owners = [Self.owner(1)]
        _ = queue.heartbeatAnswered(
            Self.answer([.queued(ahead: 0)], remaining: 50),
            owners: owners,
            sent: .at(100),
            at: .at(110)
        )
        #expect(queue.nextHeartbeat == .at(161))
        #expect(queue.nextBatch(at: .at(160)).isEmpty)
        #expect(queue.nextBatch(at: .at(161)).count == 1)
        // It has run out, but is still there: not at once again.
        _ = queue.heartbeatAnswered(
            Self.answer([.queued(ahead: 0)], remaining: 0),
            owners: owners,
            sent: .at(161),
            at: .at(161)
        )
        #expect(queue.nextHeartbeat == .at(162) && queue.nextBatch(at: .at(170)).count == 1)
        _ = queue.heartbeatAnswered(
            Self.answer([.queued(ahead: 0)], remaining: -1),
            owners: owners,
            sent: .at(170),
            at: .at(171)
        )
        #expect(queue.nextHeartbeat == .at(470))
    }

    @Test func `A waiter that becomes the first looks at once`() throws {
        var queue = Self.queue()
        queue.admit(try Self.waiter(1), Self.blocker(), ahead: 1, at: .at(0))
        queue.becameFirst(Self.owner(2), at: .at(20))
        #expect(queue.nextHeartbeat == .at(300), "it is no waiter of this client")
        queue.becameFirst(Self.owner(1), at: .at(30))
        #expect(queue.nextHeartbeat == .at(30) && queue.nextBatch(at: .at(30)).count == 1)
    }

    @Test func `The first waiter watches a holder that does not hand over`() throws {
        var queue = Self.queue()
        queue.admit(try Self.waiter(1), Self.blocker(handsOver: false), ahead: 2, at: .at(0))
        #expect(!queue.wantsInvalidation && queue.nextHeartbeat == .at(300))
        let owners = [Self.owner(1)]
        let foreign = Self.answer([.queued(ahead: 0)], handsOver: false)
        _ = queue.heartbeatAnswered(foreign, owners: owners, sent: .at(1), at: .at(2))
        // The heartbeat did not have the server report the next change.
        #expect(queue.wantsInvalidation && queue.nextHeartbeat == .at(2))
        #expect(queue.nextBatch(at: .at(2)) == owners && queue.sending(owners).count == 1)
        _ = queue.heartbeatAnswered(foreign, owners: owners, sent: .at(2), at: .at(3))
        #expect(queue.wantsInvalidation && queue.nextHeartbeat == .at(302))
        queue.lockChanged(at: .at(9))
        #expect(queue.nextHeartbeat == .at(9))
        _ = queue.heartbeatAnswered(Self.answer([.queued(ahead: 0)]), owners: owners, sent: .at(9), at: .at(10))
        #expect(!queue.wantsInvalidation)
    }

    @Test func `The answer to a heartbeat has its effects`() throws {
        var queue = Self.queue()
        for number in 1...3 as ClosedRange<UInt64> {
            queue.admit(try Self.waiter(number), Self.blocker(), ahead: Int(number), at: .at(0))
        }
        let owners = (1...4 as ClosedRange<UInt64>).map(Self.owner)
        let replies: [HeartbeatAnswer.Place] = [Self.token, .queued(ahead: 0), .queued(ahead: 3), Self.token]
        let granted = queue.heartbeatAnswered(Self.answer(replies), owners: owners, sent: .at(10), at: .at(12))
        #expect(granted.map(\.0.claim.owner) == [owners[0]] && granted.map(\.0.confirmed) == [.at(10)])
        #expect(queue[owners[0]] == nil && queue.inOrder.count == 2)
        #expect(queue[owners[1]]?.confirmed == .at(10) && queue[owners[1]]?.contention.ahead == 0)
    }

    @Test func `A heartbeat without an answer is repeated soon`() throws {
        var queue = Self.queue()
        queue.admit(try Self.waiter(1), Self.blocker(), ahead: 1, at: .at(0))
        #expect(queue.nextBatch(at: .at(300)).count == 1 && queue.nextHeartbeat == .at(600))
        queue.heartbeatFailed(at: .at(400))
        #expect(queue.nextHeartbeat == .at(550))
    }

    @Test func `The failure of a heartbeat does not postpone one that a new server needs`() throws {
        var queue = Self.queue()
        queue.admit(try Self.waiter(1), Self.blocker(), ahead: 1, at: .at(0))
        #expect(queue.nextBatch(at: .at(300)).count == 1)
        queue.everythingChanged(at: .at(390))
        queue.heartbeatFailed(at: .at(400))
        #expect(queue.nextBatch(at: .at(400)).count == 1)
    }

    @Test func `A heartbeat names a limited number of waiters, and its retry those that still wait`() throws {
        var queue = Self.queue()
        for number in 0..<250 as Range<UInt64> {
            queue.admit(try Self.waiter(number, at: Int64(number)), Self.blocker(), ahead: 1, at: .at(0))
        }
        let first = queue.nextBatch(at: .at(300))
        #expect(first.count == WaiterQueue.batch && queue.sending(first).map(\.claim.owner) == first)
        _ = queue.remove(first[0])
        #expect(queue.sending(first).map(\.claim.owner) == Array(first.dropFirst()))
        #expect(queue.nextHeartbeat == .at(300), "others are due")
        #expect(queue.nextBatch(at: .at(302)).count == 100 && queue.nextBatch(at: .at(303)).count == 50)
        #expect(queue.nextBatch(at: .at(304)).isEmpty)
    }

    @Test func `When everything may have changed, the server has to hear of all waiters`() throws {
        var queue = Self.queue()
        for number in 1...3 as ClosedRange<UInt64> {
            queue.admit(try Self.waiter(number), Self.blocker(), ahead: Int(number), at: .at(0))
        }
        queue.everythingChanged(at: .at(5))
        #expect(queue.nextHeartbeat == .at(5) && queue.nextBatch(at: .at(5)).count == 3)
    }

    @Test func `A waiter that has left is not confirmed`() throws {
        var queue = Self.queue()
        queue.admit(try Self.waiter(1), Self.blocker(handsOver: false), ahead: 0, at: .at(0))
        #expect(queue.wantsInvalidation)
        #expect(queue.remove(Self.owner(1))?.claim.owner == Self.owner(1))
        #expect(queue.remove(Self.owner(1)) == nil)
        #expect(queue.isEmpty && !queue.wantsInvalidation && queue.nextHeartbeat == nil)
    }

    @Test(arguments: 0..<100 as Range<UInt64>)
    func `Whatever happens, each waiter is named within its interval`(_ seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var queue = WaiterQueue(random: RandomSource(SeededGenerator(seed: ~seed)))
        /// When each waiter was named last, or admitted, and its interval.
        var waiting: [OwnerID: (named: LeaseClock.Instant, interval: Duration)] = [:]
        var now = LeaseClock.Instant.at(0)
        for _ in 0..<300 {
            let owner = Self.owner(.random(in: 1...6, using: &random))
            switch Int.random(in: 0..<8, using: &random) {
            case 0, 1:
                let ttl = Duration.milliseconds(Int.random(in: 100...90_000, using: &random))
                let waiter = try Self.waiter(owner.low, ttl: ttl, confirmed: now)
                let blocker = Self.blocker(remaining: .random(in: -1...500, using: &random))
                queue.admit(waiter, blocker, ahead: .random(in: 0...3, using: &random), at: now)
                waiting[owner] = (now, max(.milliseconds(100), min(.seconds(5), ttl / 3)))
            case 2: #expect((queue.remove(owner) != nil) == (waiting.removeValue(forKey: owner) != nil))
            case 3: queue.becameFirst(owner, at: now)
            case 4: queue.lockChanged(at: now)
            default:
                // Time passes until the next heartbeat, which may be answered.
                guard let next = queue.nextHeartbeat else { continue }
                now = max(now, next)
                let batch = queue.nextBatch(at: now)
                for owner in batch { waiting[owner]?.named = now }
                guard Bool.random(using: &random) else { continue }
                let replies = batch.map { _ in Bool.random(using: &random) ? .queued(ahead: 2) : Self.token }
                let granted = queue.heartbeatAnswered(Self.answer(replies), owners: batch, sent: now, at: now)
                #expect(granted.count == replies.count { $0 == Self.token })
                for (waiter, _) in granted { waiting[waiter.claim.owner] = nil }
            }
            #expect(queue.isEmpty == waiting.isEmpty && (queue.nextHeartbeat == nil) == waiting.isEmpty)
            for (owner, state) in waiting {
                #expect(state.named.duration(to: now) <= state.interval, "seed \(seed): \(owner)")
            }
        }
    }
}

/// Always the same number.
private struct Fixed: RandomNumberGenerator, Sendable {
    let value: UInt64
    func next() -> UInt64 { value }
}

extension LeaseClock.Instant {
    /// So many milliseconds after the origin.
    fileprivate static func at(_ milliseconds: Int) -> Self { Self(offset: .milliseconds(milliseconds)) }
}
