import DistributedLocks
import NetworkSupport
import Synchronization

/// Changes Leases by compare-and-swap: one task for each name carries out the steps of its ``WriterMachine``.
final class LeaseWriter: Sendable {
    private struct Lane {
        var machine: WriterMachine
        /// Ends the pause after the present attempt.
        var hurry = Latch<Void>()
        /// Whether the present attempt has made a request.
        var hasSent = false
        var timer: (ticket: Timers.Ticket, due: LeaseClock.Instant)?

        mutating func nextPriority() -> ConnectionPool.Priority {
            defer { hasSent = true }
            if machine.isUrgent { return .urgent }
            return hasSent ? .continued : .normal
        }
    }

    private struct State {
        /// A name has a lane for as long as its task runs.
        var lanes: [LockName: Lane] = [:]
        var lastID: UInt64 = 0
        var isClosed = false
    }

    let cache: LeaseCache
    let sweeper: LeaseSweeper
    private let wallClock: WallClock
    private let state = Mutex(State())
    private let latencies = Mutex(WriteLatency())
    private let isClosing = Atomic(false)

    var latency: WriteLatency { latencies.withLock { $0 } }

    private var api: APIClient { cache.api }
    private var now: LeaseClock.Instant { api.clock.now }

    private var moment: WriterMachine.Moment {
        WriterMachine.Moment(
            now: now,
            wallTime: wallClock.now,
            latency: latency,
            isClosing: isClosing.load(ordering: .relaxed)
        )
    }

    init(_ cache: LeaseCache, wallClock: WallClock) {
        self.cache = cache
        self.wallClock = wallClock
        sweeper = LeaseSweeper(cache)
    }

    /// Adds a change. Its body runs under a mutex.
    func submit<Value>(_ name: LockName, _ purpose: ChangePurpose, _ body: @escaping LeaseChange<Value>.Body)
        -> SubmittedChange<Value>
    {
        let change = LeaseChange(body)
        let random = api.platform.random
        let timeout = api.cluster.configuration.requestTimeout
        var isFirst = false
        let id = state.withLock { state in
            state.lastID += 1
            isFirst = state.lanes[name] == nil
            if isFirst {
                state.lanes[name] = Lane(machine: WriterMachine(client: cache.client, store: api.label, random: random))
            }
            let pending = PendingChange(change, id: state.lastID, purpose, timeout: timeout, random: random, at: now)
            state.lanes[name]?.machine.add(pending)
            return pending.id
        }
        handle(name) { _ in }
        if isFirst {
            api.platform.tasks.start { await self.work(name) }
        } else if purpose.isUrgent || !purpose.mayYield {
            hurry(name)
        }
        return SubmittedChange(latch: change.outcome) { self.handle(name) { $0.cancel(id) } }
    }

    /// Ends the pause of a name.
    func hurry(_ name: LockName) { state.withLock { $0.lanes[name]?.hurry }?.open(()) }

    /// The cache has a later version of a Lease.
    func leaseChanged(_ name: LockName) {
        if state.withLock({ $0.lanes[name]?.machine.awaitsTurn == true }) { hurry(name) }
    }

    /// The last releases follow.
    func beginClosing() { isClosing.store(true, ordering: .relaxed) }

    /// Fails all changes, also later ones.
    func close() {
        let names = state.withLock { state in
            state.isClosed = true
            return state.lanes.keys.sorted()
        }
        for name in names { handle(name) { _ in } }
    }

    private func work(_ name: LockName) async {
        var next: WriterMachine.Step? = .begin
        while let step = next {
            do throws(APIFailure) {
                next = try await perform(step, name)
            } catch {
                if error.kind == .quotaExceeded { sweeper.quotaExceeded() }
                next = handle(name) { $0.failed(error, at: now) }
                if handle(name, { $0.isWorthWarning(at: now) }) == true { api.warnOfWait(error) }
            }
        }
    }

    /// Returns the next step; `nil` once the lane has ended.
    private func perform(_ step: WriterMachine.Step, _ name: LockName) async throws(APIFailure) -> WriterMachine.Step? {
        switch step {
        case .begin:
            return begin(name)
        case .pause(let end):
            if now < end { await state.withLock { $0.lanes[name]?.hurry }?.wait(until: end, on: api.clock) }
            return .begin
        case .read:
            let view = try take(await send(.get, name), of: name)
            return handle(name) { $0.received(view, moment) }
        case .create:
            let reply = try await send(.create, name, LeaseObject.empty(name))
            guard reply.body != nil else { return handle(name) { $0.conflicted(at: now) } }
            let view = try take(reply, of: name)
            sweeper.leaseCreated()
            return handle(name) { $0.created(view, moment) }
        case .update(let body):
            let reply = try await send(.update, name, body)
            guard reply.body != nil else { return handle(name) { $0.conflicted(at: now) } }
            let view = try take(reply, of: name)
            return handle(name) { $0.stored(view) }
        }
    }

    private func begin(_ name: LockName) -> WriterMachine.Step? {
        let hasWork = state.withLock { state in
            guard state.lanes[name]?.machine.isIdle == false else {
                state.lanes[name] = nil
                return false
            }
            state.lanes[name]?.hurry = Latch()
            state.lanes[name]?.hasSent = false
            return true
        }
        guard hasWork else { return nil }
        let cached = cache[name]
        let isRecent = cached?.isProbablyLatest(for: cache.client, at: now) ?? false
        return handle(name) { $0.begin(cached: cached, isRecent: isRecent, moment) }
    }

    private func send(_ verb: APIRequest.Verb, _ name: LockName, _ body: JSON? = nil) async throws(APIFailure)
        -> APIClient.Reply
    {
        let priority = state.withLock { $0.lanes[name]?.nextPriority() } ?? .normal
        let path = verb == .create ? api.cluster.leases : cache.path(of: name)
        let request = APIRequest(verb: verb, path: path, body: body, priority: priority)
        guard body != nil else { return try await api.send(request) }
        let start = now
        do {
            let reply = try await api.send(request)
            latencies.withLock { $0.add(reply.server.roundTrip, wasStored: reply.body != nil) }
            return reply
        } catch {
            // After a conflict the server calls a mutating webhook again, which can exceed the timeout.
            if error.mayTakeEffect { latencies.withLock { $0.add(start.duration(to: now), wasStored: false) } }
            throw error
        }
    }

    private func take(_ reply: APIClient.Reply, of name: LockName) throws(APIFailure) -> LeaseView {
        do {
            return try cache.take(reply, of: name)
        } catch {
            var failure = APIFailure(.final, error)
            failure.mayTakeEffect = true
            throw failure
        }
    }

    /// Passes an event to the machine of a name, sets its timer, and wakes the callers whose changes have ended.
    @discardableResult
    private func handle<Result: Sendable>(_ name: LockName, _ event: (inout WriterMachine) -> Result) -> Result? {
        var ended: [(change: any AnyLeaseChange, end: ChangeEnd)] = []
        var uselessPause: Latch<Void>?
        let result = state.withLock { state -> Result? in
            guard var lane = state.lanes.removeValue(forKey: name) else { return nil }
            if state.isClosed { lane.machine.close() }
            let result = event(&lane.machine)
            lane.machine.clockReached(now)
            ended = lane.machine.takeEnded()
            if lane.machine.isIdle { uselessPause = lane.hurry }
            reschedule(name, &lane)
            state.lanes[name] = lane
            return result
        }
        for (change, end) in ended { change.deliver(end) }
        uselessPause?.open(())
        return result
    }

    private func reschedule(_ name: LockName, _ lane: inout Lane) {
        let due = lane.machine.nextWake
        guard due != lane.timer?.due else { return }
        api.timers.cancel(lane.timer.take()?.ticket)
        guard let due else { return }
        lane.timer = (api.timers.schedule(at: due) { self.handle(name) { _ in } }, due)
    }
}
