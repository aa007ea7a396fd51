import DistributedLocks
import Synchronization

extension StoreConformance {
    static let modeChanges = [
        ConformanceCheck(
            "modeChanges.downgrade",
            "a writer that becomes a reader keeps its token, and lets in the readers before the next writer",
            if: .changesModes,
            .fifo,
            modes: []
        ) { scene in
            let writer = scene.claim()
            let token = try await scene.take(writer).token
            let readers = try await scene.queue(2, .shared, from: 1)
            let next = try await scene.queue(scene.claim(), on: 1)
            let last = try await scene.queue(scene.claim(.shared), on: 2)
            // The second request is a repetition: the answer to the first one may have been lost.
            for _ in 0..<2 {
                let promise = "a writer becomes a reader with its token"
                try await expect(.changed(token), of: writer, to: .shared, promise, scene)
            }
            for reader in readers { try await scene.granted(reader, "the readers that wait are let in") }
            try await scene.observe()
            try scene.expectWaiting(next, last, promise: "the next writer, and the readers behind it, wait")
            let renewals = await scene.renew(writer, ttl: scene.longTTL)
            guard case .confirmed? = renewals.first else {
                throw scene.failure("the lease can be renewed", seen: "\(renewals)")
            }
            for (number, reader) in readers.enumerated() { try await scene.release(reader.claim, on: number + 1) }
            try await scene.observe()
            try scene.expectWaiting(next, promise: "the next writer waits for the one that has become a reader")
            try await scene.release(writer)
            try await scene.granted(next, "the next writer follows the last reader")
            try await scene.release(next.claim, on: 1)
            try await scene.granted(last, "readers follow the writer")
        },
        ConformanceCheck(
            "modeChanges.upgrade",
            "a reader becomes the writer if it is the only holder, with a new token",
            if: .changesModes,
            modes: []
        ) { scene in
            let (reader, other) = (scene.claim(.shared), scene.claim(.shared))
            try await scene.take(reader)
            let latest = try await scene.take(other, on: 1).token
            try await expect(.refused, of: reader, to: .exclusive, "one of two readers cannot become the writer", scene)
            try await scene.expectHolders([reader, other], "both are readers as before")
            try await scene.release(other, on: 1)
            guard case .changed(let token) = try await change(reader, to: .exclusive, scene) else {
                throw scene.failure("the only reader becomes the writer", seen: "it does not")
            }
            let promise = "the token is larger than those of all earlier holders, and stays"
            try scene.expect(token > latest, promise, seen: "\(token) after \(latest)")
            try await expect(.changed(token), of: reader, to: .exclusive, promise, scene)
            for mode in [LockMode.shared, .exclusive] {
                try await scene.expectRefused(scene.claim(mode), on: 1, "no other claim gets in beside the writer")
            }
            try await expect(.changed(token), of: reader, to: .shared, "the writer can become a reader again", scene)
            let third = scene.claim(.shared)
            let later = try await scene.take(third, on: 2).token
            try scene.expect(later > token, "tokens continue to increase", seen: "\(later) after \(token)")
            try await scene.release(third, on: 2)
            try await scene.release(reader)
            try await scene.expectIdle("nothing is left")
        },
        ConformanceCheck(
            "modeChanges.waiters",
            "no reader becomes the writer while another claim waits",
            if: .changesModes,
            .fifo,
            modes: []
        ) { scene in
            let reader = try await scene.hold(.shared)
            let writer = try await scene.queue(scene.claim(), on: 1)
            let promise = "a reader that others wait for stays a reader"
            try await expect(.refused, of: reader, to: .exclusive, promise, scene)
            try scene.expectWaiting(writer)
            try await scene.release(reader)
            try await scene.granted(writer, "the waiter has its turn after the reader")
        },
        ConformanceCheck(
            "modeChanges.wrongOwner",
            "only a claim that is held gets another mode",
            if: .changesModes,
            modes: []
        ) { scene in
            let held = try await scene.hold(.shared)
            let former = try await scene.hold(.shared, on: 1)
            try await scene.release(former, on: 1)
            for mode in [LockMode.exclusive, .shared] {
                for (number, claim) in [scene.claim(.shared), scene.claim(), former].enumerated() {
                    let promise = "a claim that is not held gets no other mode"
                    try await expect(.notHeld, of: claim, on: number, to: mode, promise, scene)
                }
            }
            try await scene.expectHolders([held], "the holder stays")
        },
        ConformanceCheck(
            "modeChanges.crowd",
            "readers of several services become the writer one at a time, and see no other holder then",
            if: .changesModes,
            modes: []
        ) { scene in
            scene.journal.step = "all readers and writers have their turns"
            // On a busy machine the tasks below may run one after the other, and never meet.
            let read = LockService(scene.client(0)).readWriteLock(scene.name).read
            let pair = [try await read.acquire(), try await read.acquire()]
            _ = try await pair[0].tryUpgrade()
            let modes = pair.map(\.mode)
            for lease in pair { await lease.release() }
            try scene.expect(modes, is: [.shared, .shared], "a reader beside another one stays a reader")
            let occupants = Occupants()
            try await withThrowingTaskGroup(of: Void.self) { group in
                for (number, service) in scene.services.enumerated() {
                    let lock = service.readWriteLock(scene.name)
                    group.addTask {
                        for round in 0..<6 {
                            let isReader = (number + round) % 3 > 0
                            let lease = try await (isReader ? lock.read : lock.write).acquire()
                            await occupants.visit(as: lease.mode)
                            if isReader { _ = try await lease.tryUpgrade() } else { try await lease.downgrade() }
                            await occupants.visit(as: lease.mode)
                            await lease.release()
                        }
                    }
                }
                try await group.waitForAll()
            }
            try scene.expect(!occupants.wasShared, "a writer is alone", seen: "another holder beside it")
            try await scene.expectIdle("nothing is left when all have released")
        },
        ConformanceCheck(
            "modeChanges.refused",
            "a store that cannot turn a reader into the writer says so",
            if: .cannotChangeModes,
            modes: []
        ) { scene in
            try await scene.expectUnsupported("changeMode(of:to:)") {
                try await $0.changeMode(of: scene.claim(), to: .shared)
            }
        },
    ]

    /// - Returns: The answer of the store.
    private static func change(
        _ claim: LockClaim,
        on client: Int = 0,
        to mode: LockMode,
        _ scene: Scene
    ) async throws -> ModeChange {
        scene.journal.step = "the request for another mode is answered"
        return try await scene.client(client).changeMode(of: claim, to: mode)
    }

    private static func expect(
        _ answer: ModeChange,
        of claim: LockClaim,
        on client: Int = 0,
        to mode: LockMode,
        _ promise: String,
        _ scene: Scene
    ) async throws {
        try scene.expect(await change(claim, on: client, to: mode, scene), is: answer, promise)
    }

    /// Counts the holders of a read/write lock.
    private final class Occupants: Sendable {
        private struct State {
            var readers = 0
            var writers = 0
            var wasShared = false
        }

        private let state = Mutex(State())

        /// Whether a writer has ever met another holder.
        var wasShared: Bool { state.withLock { $0.wasShared } }

        /// Enters, and leaves after a moment.
        func visit(as mode: LockMode) async {
            state.withLock { state in
                if mode == .exclusive { state.writers += 1 } else { state.readers += 1 }
                if state.writers > 0, state.writers + state.readers > 1 { state.wasShared = true }
            }
            await letOtherTasksRun(turns: 4)
            state.withLock { state in
                if mode == .exclusive { state.writers -= 1 } else { state.readers -= 1 }
            }
        }
    }
}
