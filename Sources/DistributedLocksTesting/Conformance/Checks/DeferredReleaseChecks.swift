import DistributedLocks

extension StoreConformance {
    static let deferredRelease = [
        ConformanceCheck(
            "deferredRelease.keeps",
            "a claim with a deferred release is held until then, even beyond its lease, and no longer",
            if: .releasesLater
        ) { scene in
            let held = scene.claim()
            let delay = scene.shortTTL * 2
            let end = try await scene.withinLease {
                try await scene.take(held, ttl: scene.shortTTL)
                let end = scene.clock.now.advanced(by: delay)
                try await keep(held, for: delay, .removed, scene)
                return end
            }
            try await scene.before(end) {
                try await scene.advance(by: delay * 0.7)
                try await scene.expectRefused(scene.claim(), on: 1, "a claim is kept for the whole time")
                let holders = try await scene.status(1).holders
                try scene.expect(
                    holders.map(\.owner) == [held.owner],
                    "the status shows a claim that is kept as held",
                    seen: "\(holders.count) holders"
                )
            }
            try await scene.advance(past: end)
            try await scene.expectIdle("a claim is kept for the requested time, and no longer")
        },
        ConformanceCheck(
            "deferredRelease.handsOver",
            "a deferred release reaches the next waiter in time, even before the lease ends, without another request",
            if: .releasesLater
        ) { scene in
            let held = scene.claim()
            let grant = try await scene.take(held)
            let waiter = try await scene.queue(scene.claim(), on: 1)
            let delay = scene.shortTTL
            let start = scene.clock.now
            let end = start.advanced(by: delay)
            try await scene.before(end) {
                try await keep(held, for: delay, .removed, scene)
                try await scene.advance(by: delay * 0.7)
                try await scene.observe()
                try scene.expectWaiting(waiter, promise: "a claim is kept for the whole time")
            }
            try await scene.advance(past: end)
            let next = try await scene.granted(waiter, "a kept lock goes to the next waiter without another request")
            let kept = start.duration(to: scene.clock.now)
            try scene.expect(
                kept >= delay - LeaseTerm(ttl: delay).driftAllowance,
                "a claim is kept for the whole time",
                seen: "it was handed over after \(kept) of \(delay)"
            )
            try scene.expect(next.token > grant.token, "tokens increase", seen: "\(next.token) after \(grant.token)")
        },
        ConformanceCheck(
            "deferredRelease.wrongOwner",
            "a deferred release needs the owner of a held claim",
            if: .releasesLater
        ) { scene in
            for client in scene.clients.indices {
                try await keep(scene.claim(), for: .seconds(1), on: client, .notFound, scene)
            }
            try await scene.expectIdle("a claim that is not held is not kept")
            let held = try await scene.hold()
            let delay = Duration.milliseconds(50)
            for client in scene.clients.indices {
                try await keep(scene.claim(), for: delay, on: client, .notFound, scene)
            }
            try await scene.advance(by: delay + scene.fixture.slack)
            try await scene.expectHolders([held], "a deferred release compares the owner")
        },
        ConformanceCheck(
            "deferredRelease.again",
            "a second request with the rest of the time keeps the claim until the same moment",
            if: .releasesLater
        ) { scene in
            let half = scene.shortTTL + scene.fixture.slack
            let held = try await scene.hold()
            let end = scene.clock.now.advanced(by: half * 2)
            try await keep(held, for: half * 2, .removed, scene)
            try await scene.before(end) {
                try await scene.advance(by: half)
                try await keep(held, for: scene.clock.now.duration(to: end), .removed, scene)
                try await scene.expectRefused(scene.claim(), on: 1, "a claim is kept for the whole time")
            }
            try await scene.advance(past: end)
            try await scene.expectIdle("a second request does not keep a claim for longer")
        },
        ConformanceCheck(
            "deferredRelease.cutShort",
            "a claim that is kept can still be released at once",
            if: .releasesLater
        ) { scene in
            let held = try await scene.hold()
            try await keep(held, for: scene.longTTL, .removed, scene)
            _ = try await scene.client(0).release(held)
            try await scene.expectIdle("once a release has returned, the store holds nothing of the claim")
        },
        ConformanceCheck(
            "deferredRelease.outlivesClient",
            "a claim is kept for the whole time although the client that requested it is closed",
            if: .releasesLater
        ) { scene in
            guard scene.clients.count > 1 else { throw Skip(reason: "the fixture has one client") }
            let held = scene.claim()
            let delay = scene.shortTTL * 2
            try await scene.take(held)
            let end = scene.clock.now.advanced(by: delay)
            try await scene.before(end) {
                try await keep(held, for: delay, .removed, scene)
                scene.journal.step = "a store can be closed"
                await scene.close(0)
                try await scene.advance(by: delay * 0.7)
                let result = await scene.attempt(scene.claim(), on: 1)
                if result.isClosed { throw Skip(reason: "all clients of this store are one object") }
                let promise = "a claim is kept although the client that requested it is closed"
                try scene.expect(result.contention != nil, promise, seen: result.summary)
            }
            try await scene.advance(past: end)
            let promise = "a claim is kept for the requested time, and no longer"
            try await scene.takeAtOnce(scene.claim(), on: 1, promise)
        },
        ConformanceCheck(
            "deferredRelease.service",
            "holdAtLeast outlives the work and the service, for as long as it says",
            if: .releasesLater
        ) { scene in
            let service = LockService(scene.client(0))
            let atLeast = scene.shortTTL * 2
            let end = scene.clock.now.advanced(by: atLeast)
            // The time counts from the grant, which may first need a connection.
            var latestEnd = end
            try await scene.before(end) {
                let lease = try await service.lock(scene.name, options: LockOptions(holdAtLeast: atLeast)).acquire()
                scene.journal.step = "a lease can be released"
                let result = await lease.release()
                try scene.expect(result, is: .deferred, "a release before holdAtLeast is deferred")
                await service.drain()
                latestEnd = scene.clock.now.advanced(by: atLeast)
                try await scene.advance(by: scene.clock.now.duration(to: end) * 0.7)
                try await scene.expectRefused(scene.claim(), on: 1, "a name stays locked until holdAtLeast has passed")
            }
            try await scene.advance(past: latestEnd)
            try await scene.expectIdle("a name does not stay locked for longer than holdAtLeast")
        },
        ConformanceCheck(
            "deferredRelease.refused",
            "a store without deferred release says so",
            if: .cannotReleaseLater
        ) { scene in
            let held = try await scene.hold()
            try await scene.expectUnsupported("release(_:after:)") { try await $0.release(held, after: .seconds(1)) }
        },
    ]

    private static func keep(
        _ claim: LockClaim,
        for delay: Duration,
        on client: Int = 0,
        _ wanted: ClaimRemoval,
        _ scene: Scene
    ) async throws {
        scene.journal.step = "a deferred release is answered"
        let outcome = try await scene.client(client).release(claim, after: delay)
        try scene.expect(outcome, is: wanted, "a deferred release reports whether the claim was held")
    }
}
