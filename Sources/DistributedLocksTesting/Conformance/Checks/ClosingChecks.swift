import DistributedLocks

extension StoreConformance {
    static let closing = [
        ConformanceCheck("closing.endsWaits", "waits end with LockError.closed when the store is closed") { scene in
            try await scene.take(scene.claim())
            var waiters: [PendingAcquire] = []
            for _ in 0..<3 { waiters.append(try await scene.queue(scene.claim())) }
            let deadline = scene.clock.now.advanced(by: scene.longTTL)
            waiters.append(try await scene.queue(scene.claim(), waitLimit: .until(deadline)))
            await scene.close(0)
            for waiter in waiters {
                scene.journal.step = "waits end when the store is closed"
                try expectClosed(await waiter.end(), scene)
            }
        },
        ConformanceCheck(
            "closing.refuses",
            "a closed store refuses requests with LockError.closed, and can be closed again"
        ) { scene in
            await scene.close(0)
            await scene.close(0)
            try expectClosed(await scene.attempt(scene.claim()), scene)
            scene.journal.step = "a closed store keeps no caller waiting"
            try expectClosed(await scene.begin(scene.claim()).end(), scene)
        },
        ConformanceCheck("closing.givesUp", "the locks of a closed client go to waiters of other clients") { scene in
            guard scene.clients.count > 1 else { throw Skip(reason: "the fixture has one client") }
            try await scene.take(scene.claim())
            let waiter = try await scene.queue(scene.claim(), on: 1)
            let doomed = try await scene.queue(scene.claim())
            await scene.close(0)
            scene.journal.step = "waits end when the store is closed"
            try expectClosed(await doomed.end(), scene)
            scene.journal.step = "the lock of a closed client goes to the next waiter"
            let result = await waiter.end()
            if result.isClosed { throw Skip(reason: "all clients of this store are one object") }
            try await scene.granted(waiter, "the lock of a closed client goes to the next waiter")
        },
        ConformanceCheck("closing.inFlight", "closing releases the claims of requests that are not answered yet") {
            scene in
            guard scene.clients.count > 1 else { throw Skip(reason: "the fixture has one client") }
            try await scene.take(scene.claim())
            let attempts = try (0..<16).map { scene.begin(scene.claim(of: try scene.name("-\($0)"))) }
            await Task.yield()
            try await scene.before(scene.clock.now.advanced(by: .seconds(1))) {
                await scene.close(0)
                if await scene.attempt(scene.claim(), on: 1).isClosed {
                    throw Skip(reason: "all clients of this store are one object")
                }
                for attempt in attempts {
                    _ = await attempt.end()
                    try await scene.expectIdle("a closed client leaves no claim", on: 1, of: attempt.claim.name)
                }
            }
        },
    ]

    private static func expectClosed(_ result: Result<Acquisition, any Error>, _ scene: Scene) throws {
        try scene.expect(result.isClosed, "a closed store answers LockError.closed", seen: result.summary)
    }
}
