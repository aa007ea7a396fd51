package import DistributedLocks
import Logging
import Synchronization

/// The client side of a leased queue: the waiters of one store object, their heartbeats, and their grants.
///
/// The server keeps the queue, hands a lock over, and sends the new holder a message. A message is only a hint:
/// heartbeats find what a lost one would have said. Holders are the store's business.
package final class QueueClient: Sendable {
    /// The waiters of one lock, and the timer of their heartbeats.
    struct Queue {
        /// Differs from that of an earlier queue of the same lock, whose last waiter has left.
        let number: UInt64
        var waiters: WaiterQueue
        var timer: (ticket: Timers.Ticket, due: LeaseClock.Instant)?
        /// Whether heartbeats are being sent at this moment.
        var sendsHeartbeats = false
    }

    struct State {
        var table = ClaimTable<Void, WaitSlot<ServerGrant>, Never>()
        var queues: [LockName: Queue] = [:]
        var unsettled: [OwnerID: UnsettledClaim] = [:]
        var lastQueue: UInt64 = 0
        /// The earliest time of the next warning about a server that refuses claims for the moment.
        var nextWarning: LeaseClock.Instant?

        fileprivate func waiter(_ owner: OwnerID) -> Waiter? {
            table[owner].flatMap { queues[$0.claim.name]?.waiters[owner] }
        }
    }

    /// What a store makes of a message about a grant.
    package enum Belief {
        /// Only the server can have sent it, after the waiter's last confirmed request.
        case believed
        /// The waiter asks the server.
        case doubted
        case ignored
    }

    let label: String
    let requestTimeout: Duration
    let server: any HeartbeatSending
    let clock: LeaseClock
    let random: RandomSource
    let logger: Logger
    let timers: Timers
    let tasks: BackgroundTasks
    let state = Mutex(State())

    /// Makes a client without waiters.
    package init(
        _ configuration: some ServerConfiguration,
        server: any HeartbeatSending,
        on platform: ClientPlatform,
        timers: Timers
    ) {
        (label, requestTimeout) = (configuration.label, configuration.requestTimeout)
        (clock, random, logger) = (platform.clock, platform.random, platform.logger)
        (self.server, self.timers, tasks) = (server, timers, platform.tasks)
    }

    /// Whether no further claim can wait.
    package var isClosed: Bool { state.withLock { $0.table.isClosed } }

    /// Whether any claim waits.
    package var hasWaiters: Bool { state.withLock { !$0.queues.isEmpty } }

    /// Adds a waiter that the server has queued, perhaps again. To be called before any message that came after the
    /// server's answer.
    package func admit(_ claimant: Claimant, behind blocker: Blocker, ahead: Int, sent: LeaseClock.Instant)
        -> QueuedClaim
    {
        let (name, slot) = (claimant.claim.name, WaitSlot<ServerGrant>())
        let contention = Contention(holders: blocker.holders, ahead: ahead)
        let waiter = Waiter(claimant: claimant, confirmed: sent, contention: contention)
        let isAdmitted = state.withLock { state in
            guard state.table.enter(waiter.claim, at: (), .waiting(slot)) else { return false }
            if state.queues[name] == nil {
                state.lastQueue += 1
                state.queues[name] = Queue(number: state.lastQueue, waiters: WaiterQueue(random: random))
            }
            change(name, &state) { $0.admit(waiter, blocker, ahead: ahead, at: clock.now) }
            return true
        }
        if !isAdmitted { slot.open(.closed(label)) }
        return QueuedClaim(slot: slot, contention: contention, queuedAt: claimant.queuedAt)
    }

    /// Takes a waiter out, and ends its wait. Returns whether there was one.
    @discardableResult
    package func endWait(of owner: OwnerID, with outcome: @autoclosure () -> WaitOutcome<ServerGrant>) -> Bool {
        guard let slot = state.withLock({ remove(owner, &$0) }) else { return false }
        slot.open(outcome())
        return true
    }

    /// Removes a waiter whose task no longer waits.
    @discardableResult
    func removeWaiter(_ owner: OwnerID) -> Waiter? {
        state.withLock { state in
            guard let waiter = state.waiter(owner) else { return nil }
            _ = remove(owner, &state)
            return waiter
        }
    }

    /// A message says that a waiter has been granted the lock.
    package func granted(_ owner: OwnerID, _ token: FencingToken, _ belief: (Waiter) -> Belief) {
        let granted = state.withLock { state -> (WaitSlot<ServerGrant>?, Waiter)? in
            guard let waiter = state.waiter(owner) else { return nil }
            switch belief(waiter) {
            case .believed: return (remove(owner, &state), waiter)
            case .doubted: change(waiter.claim.name, &state) { $0.becameFirst(owner, at: clock.now) }
            case .ignored: break
            }
            return nil
        }
        if let (slot, waiter) = granted { slot?.open(.granted(ServerGrant(token: token, confirmed: waiter.confirmed))) }
    }

    /// A message says that a waiter is the first in the queue now.
    package func becameFirst(_ owner: OwnerID) {
        state.withLock { state in
            guard let name = state.waiter(owner)?.claim.name else { return }
            change(name, &state) { $0.becameFirst(owner, at: clock.now) }
        }
    }

    /// A lock has changed whose holder may not hand it over.
    package func lockChanged(_ name: LockName) {
        state.withLock { state in _ = change(name, &state) { $0.lockChanged(at: clock.now) } }
    }

    /// Ends the present waits for some locks.
    package func failWaiters(_ error: LockError, where isMeant: (LockName) -> Bool) {
        let waits = state.withLock { state in
            state.table.inOrder.filter { isMeant($0.claim.name) }.compactMap { remove($0.claim.owner, &state) }
        }
        for wait in waits { wait.open(.failed(error)) }
    }

    func remove(_ owner: OwnerID, _ state: inout State) -> WaitSlot<ServerGrant>? {
        guard !state.queues.isEmpty, let entry = state.table.remove(owner) else { return nil }
        change(entry.claim.name, &state) { _ = $0.remove(owner) }
        return entry.wait
    }

    /// Changes the waiters of a lock, and sets the timer for their next heartbeat, which may be due at once.
    @discardableResult
    func change<Result>(_ name: LockName, _ state: inout State, _ body: (inout WaiterQueue) -> Result) -> Result? {
        // Removed while it is changed: otherwise all of its waiters would be copied.
        guard var queue = state.queues.removeValue(forKey: name) else { return nil }
        let result = body(&queue.waiters)
        if queue.waiters.isEmpty {
            timers.cancel(queue.timer?.ticket)
        } else {
            reschedule(name, &queue)
            state.queues[name] = queue
        }
        return result
    }

    private func reschedule(_ name: LockName, _ queue: inout Queue) {
        // The last answer sets the next timer.
        guard !queue.sendsHeartbeats, let due = queue.waiters.nextHeartbeat else { return }
        if let timer = queue.timer, timer.due <= due { return }
        timers.cancel(queue.timer?.ticket)
        queue.timer = (timers.schedule(at: due) { [weak self] in self?.timerFired(name) }, due)
    }

    private func timerFired(_ name: LockName) {
        let now = clock.now
        let isDue = state.withLock { state in
            state.queues[name]?.timer = nil
            let isDue = state.queues[name]?.waiters.nextHeartbeat.map { $0 <= now } ?? false
            if !isDue { change(name, &state) { _ in } }
            return isDue
        }
        if isDue { sendHeartbeats(for: name) }
    }
}
