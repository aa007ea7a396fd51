import DistributedLocks

extension StoreConformance {
    static let release = [
        ConformanceCheck("release.twice", "a second release finds nothing and changes nothing") { scene in
            let first = try await scene.hold()
            try await scene.release(first)
            try await expectNotHeld(first, scene)
            let second = try await scene.hold(on: 1)
            try await expectNotHeld(first, scene)
            try await scene.expectHolders([second], "a late second release leaves the next holder alone")
        },
        ConformanceCheck("release.unknown", "a claim that never reached the store can be released") { scene in
            for client in scene.clients.indices { try await expectNotHeld(scene.claim(), on: client, scene) }
            try await scene.expectIdle("a release of nothing leaves nothing")
        },
        ConformanceCheck("release.wrongOwner", "no owner can release the claim of another owner") { scene in
            let held = try await scene.hold()
            for client in scene.clients.indices { try await expectNotHeld(scene.claim(), on: client, scene) }
            try await scene.expectHolders([held], "a release compares the owner")
            try await scene.expectRefused(scene.claim(), on: 1, "a release by the wrong owner frees nothing")
        },
        ConformanceCheck(
            "release.queued",
            "the release of a queued claim withdraws it, and the waiters that it blocked have their turn",
            if: .fifo,
            modes: [.exclusive, .shared]
        ) { scene in
            let reader = try await scene.hold(.shared)
            let writer = try await scene.queue(scene.claim(), on: 1)
            let second = try await scene.queue(scene.claim(.shared), on: 2)
            try await scene.giveUp(writer)
            try await scene.granted(second, "a reader does not wait for a writer that has been withdrawn")
            try await scene.expectHolders([reader, second.claim], "a withdrawn claim is not granted")
        },
        ConformanceCheck(
            "release.handsOver",
            "a released lock reaches the next waiter, of any client, without another request"
        ) { scene in
            var held = try await scene.hold()
            for number in 0..<(2 * scene.clients.count) {
                let waiter = try await scene.queue(scene.claim(), on: number + 1)
                try await scene.release(held, on: number)
                try await scene.granted(waiter, "a released lock goes to the next waiter")
                held = waiter.claim
            }
        },
    ]

    private static func expectNotHeld(_ claim: LockClaim, on client: Int = 0, _ scene: Scene) async throws {
        scene.journal.step = "a release is answered"
        let outcome = try await scene.client(client).release(claim)
        try scene.expect(outcome, is: .notFound, "the release of a claim that is not held reports that")
    }
}
