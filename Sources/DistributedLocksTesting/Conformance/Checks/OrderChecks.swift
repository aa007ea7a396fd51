import DistributedLocks

extension StoreConformance {
    static let order = [
        ConformanceCheck(
            "order.fifo",
            "waiters of several clients are served in the order in which they came",
            if: .fifo
        ) { scene in
            let held = try await scene.hold()
            try await serve(scene.queue(8, .exclusive, from: 1), after: held, scene)
        },
        ConformanceCheck(
            "order.withdrawal",
            "a waiter that gives up does not change the order of the others",
            if: .fifo
        ) { scene in
            let held = try await scene.hold()
            var waiters = try await scene.queue(6, .exclusive, from: 1)
            for place in [4, 2] { try await scene.giveUp(waiters.remove(at: place)) }
            try await serve(waiters, after: held, scene)
        },
        ConformanceCheck(
            "order.mixedModes",
            "waiters in different modes are served in order; compatible ones hold the name together",
            if: .fifo,
            modes: [.exclusive, .shared, .permit]
        ) { scene in
            let groups: [[LockMode]] = [
                [.shared, .shared], [.exclusive], [.shared], [.permit(of: 2), .permit(of: 2)],
                [.permit(of: 2)], [.exclusive],
            ]
            let held = try await scene.hold()
            var queue: [[PendingAcquire]] = []
            for (number, group) in groups.enumerated() {
                var attempts: [PendingAcquire] = []
                for (place, mode) in group.enumerated() {
                    attempts.append(try await scene.queue(scene.claim(mode), on: number + place))
                }
                queue.append(attempts)
            }
            try await scene.release(held)
            for (place, group) in queue.enumerated() {
                for attempt in group { try await scene.granted(attempt, "group \(place) is served in its turn") }
                try await scene.expectHolders(group.map(\.claim), "exactly group \(place) holds the name")
                for attempt in group { _ = try await attempt.client.release(attempt.claim) }
            }
            try await scene.expectIdle("nothing is left when all have released")
        },
        ConformanceCheck(
            "order.noBarging",
            "a request that does not wait does not overtake a waiter, even if it is compatible with the holder",
            if: .fifo,
            modes: [.exclusive, .shared]
        ) { scene in
            let reader = try await scene.hold(.shared)
            let writer = try await scene.queue(scene.claim(), on: 1)
            for client in scene.clients.indices {
                let promise = "a request that does not wait does not overtake a waiter"
                try await scene.expectRefused(scene.claim(.shared), on: client, promise)
            }
            try await scene.release(reader)
            try await scene.granted(writer, "a waiting writer gets its turn when the readers before it are done")
        },
    ]

    /// Each waiter in turn is granted when the one before has released, and no other waiter is.
    private static func serve(_ waiters: [PendingAcquire], after held: LockClaim, _ scene: Scene) async throws {
        try await scene.release(held)
        for (place, attempt) in waiters.enumerated() {
            let promise = "waiters are served in the order in which they came"
            try await scene.eventually(promise) { waiters[place...].contains { $0.result != nil } }
            if place == 0 { try await scene.observe() }
            let served = waiters[place...].indices.filter { waiters[$0].result != nil }
            try scene.expect(served == [place], promise, seen: "in place of waiter \(place): \(served)")
            try await scene.granted(attempt, promise)
            _ = try await attempt.client.release(attempt.claim)
        }
        try await scene.expectIdle("nothing is left when all have released")
    }
}
