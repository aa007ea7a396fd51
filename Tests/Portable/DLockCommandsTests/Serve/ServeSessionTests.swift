import DistributedLocksTesting
import Testing

@testable import DLockCommands
@testable import DistributedLocks

/// `dlock serve` holds locks for a client process, its owner, and tells it until when it may rely on each. That
/// deadline must come a safety margin before the store can free the lock, and each request must end exactly once.
///
/// `ServeScene` runs a session on an in-memory store with a manual clock. `story(of:)` lists the events of a request in
/// words, and `reaches` waits until they are exactly the given ones. `scene.rival` is another client of the same store.
/// Leases last 30 s by default.
struct ServeSessionTests {
    @Test func `Two ids exclude each other, and a release withdraws a waiter`() async throws {
        let scene = ServeScene()
        scene.acquire(1)
        #expect(await scene.reaches("held", for: 1))
        scene.acquire(2)
        scene.acquire(3)
        scene.acquire(4, #""names":["a"],"timeout_seconds":0"#)
        scene.acquire(5, #""names":["a"],"timeout_seconds":1"#)
        await scene.clock.advance(by: .seconds(2))
        #expect(await scene.reaches("busy", for: 4))
        #expect(await scene.reaches("timed_out", for: 5))
        scene.release(2)
        #expect(await scene.reaches("ended", for: 2))
        #expect(scene.story(of: 3) == [])
        scene.release(1)
        #expect(await scene.reaches("held", for: 3))
        await scene.session.close()
        #expect(scene.story(of: 3) == ["held", "ended"])
    }

    /// `guardTokens` are the fencing tokens as the store has them, without the configured offset.
    @Test func `Tokens are in the order of the request, with and without the offset`() async throws {
        let scene = ServeScene(tokenOffset: 500)
        try await scene.rival.lock("b").acquire().release()
        scene.acquire(1, #""names":["b","a","b"]"#)
        #expect(await scene.reaches("held", for: 1))
        let grant = try #require(scene.grant(of: 1))
        let first = try #require(try await scene.holders(of: "a").first?.token)
        let second = try #require(try await scene.holders(of: "b").first?.token)
        #expect(first != second)
        #expect(grant.tokens == [second, first, second])
        #expect(grant.guardTokens.map { $0.rawValue + 500 } == grant.tokens.map(\.rawValue))
        await scene.session.close()
    }

    @Test func `The deadline stays ahead of the owner, and 5 s before the end of the lease`() async throws {
        let scene = ServeScene()
        scene.acquire(1)
        for _ in 0..<100 {
            await scene.clock.advance(by: .seconds(1))
            let promised = try #require(scene.deadline(of: 1)).seconds - scene.ownerTime
            let remaining = try #require(try await scene.holders().first?.remaining)
            #expect(promised > 5)
            #expect(promised < remaining.seconds - 5)
        }
        await scene.session.close()
    }

    @Test func `A loss comes 5 s before the lease ends, and a late renewal keeps the lock`() async throws {
        let scene = ServeScene()
        scene.acquire(1)
        #expect(await scene.reaches("held", for: 1))
        try scene.store.keepInjecting(.stalledRequest, into: [.renew])
        await scene.clock.advance(by: .seconds(24))
        #expect(scene.story(of: 1) == ["held"])
        #expect(scene.events.count == 1)
        await scene.clock.advance(by: .seconds(1))
        #expect(scene.story(of: 1) == ["held", "lost expired"])
        scene.store.heal()
        scene.store.resume()
        await scene.clock.advance(by: .seconds(60))
        #expect(try await scene.holders().count == 1)
        scene.release(1)
        #expect(await scene.reaches("held", "lost expired", "lost", for: 1))
        #expect(try await scene.holders().isEmpty)
        await scene.session.close()
    }

    @Test(arguments: [StoreCapabilities.Lifetime.process, ServeScene.expiring])
    func `A hung owner is warned before hold-at-most releases its lock`(lifetime: StoreCapabilities.Lifetime)
        async throws
    {
        let scene = ServeScene(lifetime: lifetime)
        scene.acquire(1, #""names":["a"],"hold_at_most_seconds":60"#)
        await scene.clock.advance(by: .seconds(54))
        // The owner's clock starts at 1,000, so this is the limit of 60 s less the margin of 5 s.
        #expect(scene.deadline(of: 1) == ServeEvent.Deadline(seconds: 1_055, reason: .heldTooLong))
        await scene.clock.advance(by: .seconds(5))
        #expect(scene.story(of: 1) == ["held", "lost held_too_long"])
        #expect(scene.message(of: 1)?.hasSuffix("the work has to end within 55 s") == true)
        #expect(try await scene.holders().count == 1)
        await scene.clock.advance(by: .seconds(1))
        #expect(try await scene.holders().isEmpty)
        #expect(await scene.reaches("held", "lost held_too_long", "released", for: 1))
        await scene.session.close()
        #expect(scene.story(of: 1).last == "lost")
    }

    @Test func `A forced release is reported at once, and the other names stay held`() async throws {
        let scene = ServeScene(lifetime: .process)
        scene.acquire(1, #""names":["a","b"]"#)
        #expect(await scene.reaches("held", for: 1))
        #expect(scene.deadline(of: 1) == nil)
        _ = try await scene.rival.forceRelease("b")
        #expect(await scene.reaches("held", "lost revoked", for: 1))
        #expect(try await scene.holders().count == 1)
        _ = try await scene.rival.forceRelease("a")
        #expect(await scene.reaches("held", "lost revoked", "released", for: 1))
        await scene.session.close()
    }

    @Test func `Bad requests end no hold, and open requests are limited`() async throws {
        let scene = ServeScene(limit: 1)
        scene.acquire(1)
        scene.acquire(1, #""names":["b"]"#)
        scene.acquire(1, #""names":[]"#)
        scene.send(#"{"op":"release","id":1,"x":1}"#)
        scene.release(9)
        scene.acquire(2, #""names":["b"]"#)
        await scene.clock.advance(by: .seconds(1))
        #expect(scene.story(of: nil) == ["invalid", "invalid", "invalid"])
        #expect(scene.story(of: 2) == ["invalid"])
        #expect(scene.events.first { $0.id == 2 }?.line.contains(#""reason":"too_many_requests""#) == true)
        #expect(scene.story(of: 1) == ["held"])
        scene.release(1)
        #expect(await scene.reaches("held", "ended", for: 1))
        scene.acquire(1)
        #expect(await scene.reaches("held", "ended", "held", for: 1))
        await scene.session.close()
    }

    @Test func `Holds that end at once share one timer`() async throws {
        let scene = ServeScene()
        for id in Int64(0)..<20 {
            scene.acquire(id)
            #expect(await scene.reaches("held", for: id))
            scene.release(id)
            #expect(await scene.reaches("held", "ended", for: id))
        }
        #expect(scene.session.timers.entryCount == 1)
        await scene.clock.advance(by: ServedHold.youth)
        #expect(scene.session.timers.entryCount == 0)
        await scene.session.close()
    }

    @Test func `A limit that comes before the shared timer is reported in time`() async throws {
        let scene = ServeScene(lifetime: .process)
        scene.acquire(1, #""names":["a"],"hold_at_most_seconds":0.06"#)
        #expect(await scene.reaches("held", for: 1))
        await scene.clock.advance(by: .milliseconds(40))
        #expect(scene.story(of: 1) == ["held", "lost held_too_long"])
        await scene.clock.advance(by: .milliseconds(20))
        #expect(await scene.reaches("held", "lost held_too_long", "released", for: 1))
        await scene.session.close()
    }

    @Test func `A hold that has ended leaves no timer, and sends nothing under its reused id`() async throws {
        let scene = ServeScene()
        scene.acquire(1, #""names":["a"],"hold_at_most_seconds":9"#)
        await scene.clock.advance(by: .seconds(1))
        scene.release(1)
        #expect(await scene.reaches("held", "ended", for: 1))
        scene.acquire(1)
        await scene.clock.advance(by: .seconds(20))
        #expect(scene.story(of: 1) == ["held", "ended", "held"])
        scene.release(1)
        #expect(await scene.reaches("held", "ended", "held", "ended", for: 1))
        scene.session.timers.stopWhenEmpty()
        #expect(scene.session.timers.sleepsUntil == nil)
        await scene.session.close()
    }

    @Test func `A release that comes while the grant is reported ends the hold`() async throws {
        let scene = ServeScene()
        scene.duringNextEvent { scene.session.receive(.release(id: 1, nil)) }
        scene.acquire(1)
        try #require(await scene.reaches("held", "ended", for: 1))
        #expect(try await scene.holders().isEmpty)
        await scene.session.close()
    }

    @Test func `The loss of a pool's own entry is reported at once`() async throws {
        let scene = ServeScene(lifetime: .process)
        scene.acquire(1, #""names":["p"],"one_of":["0"]"#)
        #expect(await scene.reaches("held", for: 1))
        // The store's own call leaves the resource's lock alone.
        _ = try await scene.store.forceRelease(LockName("p"), from: .any)
        #expect(await scene.clock.settle { scene.story(of: 1).contains("lost revoked") })
        await scene.session.close()
    }

    @Test func `The safety margin of a short lease is a fifth of its TTL`() {
        let start = LeaseClock.Instant(offset: .zero)
        var owner = OwnerClock()
        owner.report(0, at: start)
        var machine = HoldMachine(holdAtMost: nil, at: start)
        let effect = machine.update(state: .held, validUntil: start.advanced(by: .seconds(10)), owner: owner, at: start)
        #expect(effect == .reportHeld(ServeEvent.Deadline(seconds: 8, reason: .expired)))
    }

    @Test func `A release that the store does not answer is reported as pending`() async throws {
        let scene = ServeScene()
        scene.acquire(1)
        #expect(await scene.reaches("held", for: 1))
        try scene.store.inject(.stalledRequest, into: .release)
        scene.release(1)
        await scene.clock.advance(by: .seconds(6))
        #expect(scene.story(of: 1) == ["held", "pending"])
        scene.store.resume()
        await scene.session.close()
    }

    /// A lease "counts" while the last deadline that the owner was told has not passed.
    @Test(arguments: 0..<UInt64(12))
    func `Under random requests and faults, a lease that counts is held, and each id ends once`(seed: UInt64)
        async throws
    {
        let kinds = [
            (name: "a", fields: #""names":["a"]"#),
            (name: "a", fields: #""names":["a"],"shared":true"#),
            (name: "b", fields: #""names":["b","a"]"#),
            (name: "c", fields: #""names":["c"],"permits":2"#),
            (name: "p", fields: #""names":["p"],"one_of":["0","1"]"#),
        ]
        let options = [
            "", #","timeout_seconds":0"#, #","timeout_seconds":2"#, #","hold_at_most_seconds":2"#,
            #","hold_at_most_seconds":0.09"#,
            // The event loop leaves so long a line to a thread.
            String(repeating: " ", count: RequestLines.quickLineBytes),
        ]
        var random = SeededGenerator(seed: seed)
        let scene = ServeScene()
        var rates = FaultRates()
        rates.lostRequests = 50
        rates.lostReplies = 50
        rates.delayedReplies = 100
        scene.store.injectAtRandom(rates, seed: seed)
        var open: [(id: Int64, name: String)] = []
        var heldCount = 0
        var overdueCount = 0
        let ids: Range<Int64> = 0..<40
        for id in ids {
            let kind = try #require(kinds.randomElement(using: &random))
            scene.acquire(
                id,
                kind.fields + #","ttl_seconds":3"# + options[.random(in: options.indices, using: &random)]
            )
            open.append((id, kind.name))
            // A release before the grant, right after it, or while the hold has no timer of its own yet.
            if Int.random(in: 0..<4, using: &random) == 0 {
                if let age = [nil, 0, 50, 100][.random(in: 0..<4, using: &random)] {
                    await scene.clock.advance(by: .milliseconds(age))
                }
                scene.release(open.removeLast().id)
            }
            if open.count > 5 { scene.release(open.remove(at: .random(in: open.indices, using: &random)).id) }
            await scene.clock.advance(by: .milliseconds(Int.random(in: 0...800, using: &random)))
            for (id, name) in open where scene.isWithinDeadline(id) {
                #expect(try await scene.holders(of: name).map(\.token).contains(scene.grant(of: id)?.tokens.first))
                heldCount += 1
            }
            // Each hold has its timer: a deadline that has passed is followed by `lost`.
            for (id, _) in open where scene.deadline(of: id).map({ $0.seconds + 0.01 < scene.ownerTime }) == true {
                #expect(scene.story(of: id).count > 1)
                overdueCount += 1
            }
        }
        async let closed: Void = scene.session.close()
        await scene.clock.advance(by: .seconds(30))
        await closed
        try scene.expectOneEnd(ofEach: ids)
        #expect(ids.contains { scene.grant(of: $0) != nil })
        #expect(heldCount > 0)
        #expect(overdueCount > 0)
        #expect(scene.session.turns.isEmpty)
        for kind in kinds { #expect(try await scene.holders(of: kind.name).isEmpty) }
    }
}
