import DistributedLocks
import Logging
import NetworkSupport
import Synchronization

/// The client's part of ``RedisConfiguration/restartGrace``: the time in which a server that may have lost its locks
/// grants none. The scripts enforce the grace (see grace.lua), by a key that is called the restart mark. This class
/// names that key in each call that can grant, logs a new grace once, and starts it in all hash slots of a cluster.
final class RestartGuard: Sendable {
    /// The slots are marked in this many rounds. Each round takes every 64th slot, and so reaches all nodes.
    private static let rounds = 64

    /// The script argument with the length of the grace.
    private let argument: String
    private let prefix: String
    private let isClustered: Bool
    /// The slots that can have locks, if there are several.
    private let slots: Range<Int>
    private let platform: ClientPlatform
    private let marking: BackgroundTasks
    /// The end of the last grace that was logged.
    private let knownEnd = Mutex<LeaseClock.Instant?>(nil)
    /// A server that restarts again within a grace has lost the new marks.
    private let mayHaveLostMarks = Atomic(false)

    /// `nil` without a grace.
    init?(_ configuration: RedisConfiguration, on platform: ClientPlatform, marking allSlots: Range<Int>) {
        guard let grace = configuration.restartGrace else { return nil }
        argument = "grace \(grace.expiryMilliseconds)"
        prefix = configuration.keyPrefix
        isClustered = configuration.topology == .cluster
        let hasOneSlot = HashSlot.tag(of: Array(prefix.utf8)) != nil
        slots = isClustered && !hasOneSlot ? allSlots : 0..<0
        self.platform = platform
        marking = BackgroundTasks(executor: platform.executor)
    }

    /// What a call that can grant a lock has to end with.
    func trailer(in slot: Int) -> ScriptTrailer {
        let mark = LockKeys.restartMark(prefix: prefix, slot: isClustered ? slot : nil)
        return ScriptTrailer(key: mark.bytes, arguments: [argument])
    }

    /// Reads the server's reason for not granting a lock, and records the grace if that is the reason.
    func inspect(_ blocker: Blocker, of keys: LockKeys, _ calls: ScriptCalls) {
        guard blocker.isPaused, let remaining = blocker.remaining else { return }
        noteGrace(endingIn: remaining, of: keys, calls)
    }

    /// Called for each new connection.
    func serverChanged() {
        mayHaveLostMarks.store(true, ordering: .relaxed)
    }

    /// Logs a new grace, and marks all slots.
    func noteGrace(endingIn remaining: Duration, of keys: LockKeys, _ calls: ScriptCalls) {
        let now = platform.clock.now
        let isNewGrace = knownEnd.withLock { end in
            guard end ?? now <= now else { return false }
            // The server knows its start only to a second, so the end can move.
            end = now.advanced(by: remaining + .seconds(2))
            return true
        }
        if isNewGrace {
            platform.logger.warning(
                "the server may have lost locks, so it grants none for \(remaining.shortText) (restart-grace)"
            )
        }
        let isNewServer = mayHaveLostMarks.exchange(false, ordering: .relaxed)
        guard isNewGrace || isNewServer else { return }
        marking.start { await self.markAllSlots(beside: keys, calls) }
    }

    /// Starts the grace of all slots of a cluster now. Otherwise each would begin with its first request, and a
    /// replica that takes over would trust the old marks of a snapshot.
    ///
    /// It stops at a round that another client has done, since that client goes on from there.
    func markAllSlots(beside keys: LockKeys, _ calls: ScriptCalls) async {
        let rounds = min(Self.rounds, slots.count)
        for step in 0..<rounds {
            // The first round depends on the lock's slot, so that clients with different locks begin at different
            // rounds.
            let first = slots.lowerBound + (keys.slot + step) % rounds
            let hasNewMark = await withTaskGroup(of: Bool.self) { group in
                for slot in stride(from: first, to: slots.upperBound, by: rounds) {
                    group.addTask { (try? await calls.run(MarkRequest(keys: keys, slot: slot)))?.value.isNew == true }
                }
                var hasNewMark = false
                for await isNew in group where isNew { hasNewMark = true }
                return hasNewMark
            }
            guard hasNewMark else { return }
        }
    }

    /// Waits for the marks, which a short-lived process would leave incomplete.
    func finish(until deadline: LeaseClock.Instant) async {
        await marking.idle.wait(until: deadline, on: platform.clock)
    }
}
