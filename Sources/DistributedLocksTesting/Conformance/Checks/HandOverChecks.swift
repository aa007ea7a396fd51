import DistributedLocks

extension StoreConformance {
    static let handOver = [
        ConformanceCheck("handOver.one", "a release wakes one waiter, and the others continue to wait") { scene in
            let held = try await scene.hold()
            let waiters = try await scene.queue(5, .exclusive)
            try await scene.release(held)
            try await expectGrants(1, of: waiters, scene)
        },
        ConformanceCheck(
            "handOver.readers",
            "a release wakes all readers that can run together, and no other waiter",
            if: .fifo,
            modes: [.exclusive, .shared]
        ) { scene in
            let held = try await scene.hold()
            let readers = try await scene.queue(3, .shared)
            let writer = try await scene.queue(scene.claim(), on: 1)
            let later = try await scene.queue(scene.claim(.shared), on: 2)
            try await scene.release(held)
            try await expectGrants(3, of: readers + [writer, later], scene)
            try scene.expectWaiting(writer, later, promise: "readers behind a writer wait for it")
        },
        ConformanceCheck(
            "handOver.permits",
            "each released permit wakes one waiter",
            modes: [.permit]
        ) { scene in
            let held = try await scene.hold(2, .permit(of: 2))
            let waiters = try await scene.queue(4, .permit(of: 2))
            try await scene.release(held[0], on: 0)
            try await expectGrants(1, of: waiters, scene)
            try await scene.release(held[1], on: 1)
            try await expectGrants(2, of: waiters, scene)
        },
    ]

    /// Exactly `count` waiters are granted, eventually and for a while; the others still wait.
    private static func expectGrants(_ count: Int, of waiters: [PendingAcquire], _ scene: Scene) async throws {
        try await scene.eventually("a release hands the name on, to \(count) waiters") {
            waiters.count { $0.result != nil } >= count
        }
        try await scene.observe()
        let ended = waiters.compactMap(\.result)
        let strangers = ended.filter { $0.grant == nil }
        try scene.expect(strangers.isEmpty, "a waiter that is not served continues to wait", seen: strangers[0].summary)
        try scene.expect(
            ended.count == count,
            "a release wakes exactly the waiters that can run",
            seen: "\(ended.count) were woken"
        )
    }
}
