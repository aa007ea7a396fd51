import DistributedLocks
import Logging
import Synchronization

/// The claims of one client: sends the heartbeats of waiters, delivers their grants, and notices the losses of holders.
///
/// A pending claim is one whose acquire has failed, and of which the server certainly has nothing: no request for it
/// has left, or the server refused each one. Such a claim needs no withdrawal.
final class RedisClaims: Sendable {
    typealias Table = ClaimTable<LockKeys, WaitSlot<ServerGrant>, Holding>

    struct State {
        var table = Table()
        /// The waiters of each lock.
        var queues: [LockName: Queue] = [:]
        var lastQueue: UInt64 = 0
        /// The names of the queues, by the keys of their locks.
        var names: [KeyBytes: LockName] = [:]
        var checks = HolderChecks()
        /// The earliest time of the next warning about a server that refuses claims for the moment.
        var nextWarning: LeaseClock.Instant?
    }

    let calls: ScriptCalls
    let random: RandomSource
    let timers: Timers
    let tasks: BackgroundTasks
    let logger: Logger
    let state = Mutex(State())
    /// Whether the server reports changes at all.
    let tracks = Atomic<Bool>(false)
    /// See ``ServerProfile/reportsAfterReply``.
    let reportsAfterReply = Atomic<Bool>(false)

    /// How many claims one request names at the most.
    static let batch = 100

    /// Makes an empty set.
    init(calls: ScriptCalls, random: RandomSource, timers: Timers, tasks: BackgroundTasks, logger: Logger) {
        self.calls = calls
        self.random = random
        self.timers = timers
        self.tasks = tasks
        self.logger = logger
    }

    /// Whether no further claim can wait or be held.
    var isClosed: Bool { state.withLock { $0.table.isClosed } }

    /// Allows one warning a minute, however many claims are refused.
    func isTimeToWarn() -> Bool {
        let now = calls.clock.now
        return state.withLock { state in
            guard state.nextWarning ?? now <= now else { return false }
            state.nextWarning = now.advanced(by: .seconds(60))
            return true
        }
    }

    /// An acquire has failed. With `isUntouched` none of its requests was carried out.
    func acquireFailed(_ claim: LockClaim, _ keys: LockKeys, isUntouched: Bool) {
        state.withLock { state in
            switch state.table[claim.owner]?.state {
            case nil: if isUntouched { state.table.enter(claim, at: keys, .pending) }
            case .pending: if !isUntouched { state.table[claim.owner] = nil }
            case .waiting, .held: break
            }
        }
    }

    /// Takes a claim out, in whatever state; a wait ends with a cancellation.
    func remove(_ owner: OwnerID) -> Table.State? {
        let entry = state.withLock { remove(owner, &$0) }
        entry?.wait?.open(.withdrawn)
        return entry?.state
    }

    @discardableResult
    func remove(_ owner: OwnerID, _ state: inout State) -> Table.Entry? {
        guard let entry = state.table.remove(owner) else { return nil }
        if entry.wait != nil { change(entry.claim.name, &state) { _ = $0.remove(owner) } }
        state.checks.stopWatching(entry.place.lock, for: owner)
        return entry
    }

    /// Every key in some slots may have changed: the connection is new, the server is another one, or has been emptied.
    func everythingChanged(in slots: RouterEvents.Slots) {
        doubt { $0.table.inOrder.filter { $0.hold != nil && slots($0.place.slot) }.map(\.claim.owner) }
        confirmWaiters(in: slots)
    }

    /// Ends all waits, also those that begin later, and reports the loss to all holders.
    ///
    /// - Returns: The claims that the server has, waiters first; `nil` if the store was closed before.
    func close() -> [Table.Entry]? {
        let ended = state.withLock { state -> Table.EndedClaims? in
            guard !state.table.isClosed else { return nil }
            (state.queues, state.names, state.checks) = ([:], [:], HolderChecks())
            return state.table.close()
        }
        ended?.announce(.closed) { $0.open(.closed(calls.configuration.label)) }
        return ended.map { $0.entries.filter { $0.wait != nil } + $0.entries.filter { $0.hold != nil } }
    }
}
