import DistributedLocks
import Synchronization

extension StoreConformance {
    static let exclusion = [
        ConformanceCheck(
            "exclusion.refusesOthers",
            "a held exclusive lock is refused to every other request"
        ) { scene in
            let held = try await scene.hold()
            for client in scene.clients.indices {
                try await scene.expectRefused(scene.claim(), on: client, "a held exclusive lock is refused")
            }
            let waiter = try await scene.queue(scene.claim(), on: 1)
            try await scene.observe()
            try scene.expectWaiting(waiter, promise: "a held exclusive lock is not granted again")
            try await scene.release(held)
            try await scene.granted(waiter, "a released lock goes to the next waiter")
        },
        ConformanceCheck(
            "exclusion.manyTasks",
            "of many tasks of several clients, one holds an exclusive lock at a time"
        ) { scene in
            let highest = try await crowd(scene, mode: .exclusive).highest
            try scene.expect(highest == 1, "one holder at a time", seen: "\(highest) at the same time")
            try await scene.expectIdle("nothing is left when all have released")
        },
    ]

    /// Several tasks for each client take and release a name in turn, so many times each.
    static func crowd(_ scene: Scene, mode: LockMode, turns: Int? = nil) async throws -> Gauge {
        let gauge = Gauge()
        scene.journal.step = "every waiter is granted the name"
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in 0..<(2 * scene.clients.count) {
                group.addTask {
                    for _ in 0..<(turns ?? max(1, scene.fixture.rounds / 5)) {
                        let attempt = scene.begin(scene.claim(mode), on: number)
                        let grant = try await scene.granted(attempt, "every waiter is granted the name")
                        await gauge.visit(with: grant.token)
                        try await scene.release(attempt.claim, on: number)
                    }
                }
            }
            try await group.waitForAll()
        }
        return gauge
    }
}

/// Counts the tasks that hold the name, and records their tokens.
final class Gauge: Sendable {
    private let counts = Mutex((now: 0, highest: 0))
    let tokens = Recorder<FencingToken>()

    /// The highest number of tasks that held the name at the same time.
    var highest: Int { counts.withLock { $0.highest } }

    /// Enters, and leaves after a moment.
    func visit(with token: FencingToken) async {
        counts.withLock { counts in
            counts.now += 1
            counts.highest = max(counts.highest, counts.now)
        }
        tokens.add(token)
        await letOtherTasksRun(turns: 8)
        counts.withLock { $0.now -= 1 }
    }
}
