import DistributedLocks
import Synchronization

/// Watches the leases under which a command runs, and orders the command to end in time.
final class LossWatch: Sendable {
    /// The orders to the command's supervisor; ends with the watch.
    let orders: AsyncStream<ChildOrder>
    private let mailbox: AsyncStream<ChildOrder>.Continuation
    private let leases: LeaseGroup
    private let clock: LeaseClock
    private let plan: Mutex<LossPlan>
    private let madeWay = Atomic(false)
    private let complaint = Mutex<Task<Void, Never>?>(nil)
    private let work = Mutex<(any GuardedWork)?>(nil)

    /// Watches `leases`; the command also has to end when it has held the lock for `holdAtMost`.
    init(leases: LeaseGroup, holdAtMost: Duration?, killAfter: Duration?, clock: LeaseClock) {
        self.leases = leases
        self.clock = clock
        let now = clock.now
        plan = Mutex(LossPlan(start: now, holdLimit: holdAtMost.map(now.advanced(by:)), killAfter: killAfter))
        (orders, mailbox) = AsyncStream.makeStream(of: ChildOrder.self)
    }

    /// Adds an order that is not about a loss.
    func add(_ order: ChildOrder) {
        if order == .makeWay, !hasOrdered { madeWay.store(true, ordering: .relaxed) }
        mailbox.yield(order)
    }

    var hasMadeWay: Bool { madeWay.load(ordering: .relaxed) }

    /// Whether the command got the signal to end, by this process or, while it was stopped, by the guard.
    var hasOrdered: Bool {
        let now = clock.now
        return plan.withLock { $0.hasOrdered || ($0.nextWake.map { $0 <= now } ?? false) }
    }

    /// Keeps the guard informed of the deadlines of its work, in case this process is stopped at that time.
    func inform(_ work: any GuardedWork) {
        self.work.withLock { $0 = work }
        work.setDeadlines(deadlines)
    }

    /// When the child has to end unless the lease is renewed, on the clock of the guard; `nil` if never.
    var deadlines: GuardDeadlines? {
        // Read before the clock of leases: if this process is stopped in between, the guard is early, not late.
        let guardNow = GuardDeadlines.Instant.now
        let now = clock.now
        let deadlines = plan.withLock { $0.deadlines(validUntil: leases.validUntil, at: now) }
        return deadlines.map { deadlines in
            GuardDeadlines(
                terminate: deadlines.terminate.map { guardNow.advanced(by: now.duration(to: $0)) },
                kill: guardNow.advanced(by: now.duration(to: deadlines.kill))
            )
        }
    }

    /// Watches until the task is cancelled.
    func run() async {
        // Each look reads the state of all leases, and serves all changes that have come before it.
        let (changes, sender) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        let timers = Timers(clock: clock)
        let states = leases.leases.map { lease in
            Task { for await _ in lease.states { sender.yield() } }
        }
        sender.yield()
        var ticket: Timers.Ticket?
        for await _ in changes {
            let next = look()
            if let ticket { timers.cancel(ticket) }
            ticket = next.map { timers.schedule(at: $0) { sender.yield() } }
        }
        complaint.withLock { $0?.cancel() }
        for task in states { task.cancel() }
        timers.close()
        mailbox.finish()
    }

    /// Gives the orders that are due; returns when to look again.
    private func look() -> LeaseClock.Instant? {
        let state = leases.state
        let now = clock.now
        let (due, next) = plan.withLock { plan in
            plan.leaseChanged(to: state, at: now)
            return (plan.orders(at: now), plan.nextWake)
        }
        for order in due { mailbox.yield(order) }
        if due.contains(.kill) { complainIfNeeded() }
        work.withLock(\.self)?.setDeadlines(deadlines)
        return [next, LossPlan.nextUpdate(validUntil: leases.validUntil, at: now)].compactMap(\.self).min()
    }

    /// Prints a message about a command that cannot be killed (of another user, or stuck in the kernel) and so keeps
    /// the lock.
    private func complainIfNeeded() {
        complaint.withLock { complaint in
            complaint = Task { [clock, leases] in
                guard (try? await clock.sleep(for: .seconds(2))) != nil else { return }
                let held = leases.leases.filter(\.state.isValid)
                guard !held.isEmpty else { return Console.error("the command has not ended yet, and its lock is lost") }
                let names = held.map { "\"\($0.name)\"" }.joined(separator: ", ")
                let stay = held.count == 1 ? "stays" : "stay"
                Console.error("the command cannot be ended; \(names) \(stay) locked until it has ended by itself")
            }
        }
    }
}
