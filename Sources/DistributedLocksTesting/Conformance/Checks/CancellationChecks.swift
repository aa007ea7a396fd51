import DistributedLocks

extension StoreConformance {
    static let cancellation = [
        ConformanceCheck("cancellation.before", "a request of a cancelled task does not wait") { scene in
            try await scene.take(scene.claim())
            for client in scene.clients.indices { try await scene.giveUp(scene.begin(scene.claim(), on: client)) }
            let status = try await scene.status()
            try scene.expect(
                status.waiters.isEmpty && status.holders.count == 1,
                "nothing is left of a cancelled request once it has been released",
                seen: "\(status.waiters.count) waiters and \(status.holders.count) holders"
            )
        },
        ConformanceCheck(
            "cancellation.during",
            "a wait ends at once when its task is cancelled, leaves nothing, and the turn passes to the next"
        ) { scene in
            let held = try await scene.hold()
            let waiters = try await scene.queue(4, .exclusive)
            for waiter in waiters.dropLast() { try await scene.giveUp(waiter) }
            try await scene.release(held)
            try await scene.granted(waiters[3], "the turn of cancelled waiters passes to the next")
            try await scene.release(waiters[3].claim, on: 3)
            try await scene.expectIdle("nothing is left of cancelled waits")
        },
        ConformanceCheck(
            "cancellation.atTheStart",
            "a request that is cancelled on its way leaves nothing once it has been released"
        ) { scene in
            for round in 0..<scene.fixture.rounds {
                let name = try scene.name("/\(round % 4)")
                let attempt = scene.begin(scene.claim(of: name), on: round)
                for _ in 0..<(round % 7) { await Task.yield() }
                attempt.cancel()
                try await expectEnd(ofCancelled: attempt, scene)
                let promise = "nothing is left of a cancelled request after its release"
                try await scene.expectIdle(promise, on: round, of: name)
            }
        },
        ConformanceCheck(
            "cancellation.racesGrant",
            "a wait that is cancelled while it is being granted leaves nothing once it has been released"
        ) { scene in
            for round in 0..<scene.fixture.rounds {
                let held = try await scene.hold(on: round)
                // The cancellation might win every race, so in one round the grant comes first for certain.
                let isGrantFirst = round == 0
                func request(on client: Int) async throws -> PendingAcquire {
                    guard isGrantFirst else { return scene.begin(scene.claim(), on: client) }
                    return try await scene.queue(scene.claim(), on: client)
                }
                let waiter = try await request(on: round + 1)
                let next = try await request(on: round + 2)
                for _ in 0..<(round % 5) { await Task.yield() }
                async let release = scene.client(round).release(held)
                if isGrantFirst { _ = try await release }
                for _ in 0..<(round % 3) { await Task.yield() }
                waiter.cancel()
                _ = try await release
                try await expectEnd(ofCancelled: waiter, scene)
                try await scene.granted(next, "the turn of a cancelled waiter passes to the next")
                try await scene.release(next.claim, on: round + 2)
                try await scene.expectIdle("nothing is left of a cancelled wait after its release", on: round)
            }
        },
    ]

    /// Waits for the end of a request whose cancellation races with its grant, and releases its claim.
    private static func expectEnd(ofCancelled attempt: PendingAcquire, _ scene: Scene) async throws {
        scene.journal.step = "a cancelled request ends"
        let result = await attempt.end()
        let promise = "a cancelled request ends with CancellationError, or with the grant that came first"
        try scene.expect(result.isCancellation || result.grant != nil, promise, seen: result.summary)
        try await scene.withdraw(attempt)
    }
}
