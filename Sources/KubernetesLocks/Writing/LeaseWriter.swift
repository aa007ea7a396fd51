import DistributedLocks
import NetworkSupport
import Synchronization

/// Changes Kubernetes Leases by compare-and-swap. Callers submit changes, and wait for their outcomes.
///
/// Each name with pending changes has one task, which performs the steps of a ``WriterMachine``. So this class sends
/// the requests for one Lease one at a time. The machine makes all decisions, under the mutex; callers are woken
/// outside of it.
final class LeaseWriter: Sendable {
    /// The state of the task that writes one name.
    private struct Worker {
        var machine: WriterMachine
        /// Opening this latch ends the pause that follows the current attempt.
        var pauseEnd = Latch<Void>()
        /// Whether the current attempt has sent a request.
        var hasSent = false
        var timer: (ticket: Timers.Ticket, due: LeaseClock.Instant)?

        mutating func nextPriority() -> ConnectionPool.Priority {
            defer { hasSent = true }
            if machine.isUrgent { return .urgent }
            return hasSent ? .continued : .normal
        }
    }

    private struct State {
        /// A name has a worker for as long as its task runs.
        var workers: [LockName: Worker] = [:]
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

    /// Queues a change, and starts the task of its name if there is none. `body` runs under a mutex, once for each
    /// attempt.
    func submit<Value>(_ name: LockName, _ purpose: ChangePurpose, _ body: @escaping LeaseChange<Value>.Body)
        -> SubmittedChange<Value>
    {
        let change = LeaseChange(body)
        let random = api.platform.random
        let timeout = api.cluster.configuration.requestTimeout
        var isFirst = false
        let id = state.withLock { state in
            state.lastID += 1
            isFirst = state.workers[name] == nil
            if isFirst {
                state.workers[name] = Worker(
                    machine: WriterMachine(client: cache.client, store: api.label, random: random)
                )
            }
            let pending = PendingChange(change, id: state.lastID, purpose, timeout: timeout, random: random, at: now)
            state.workers[name]?.machine.add(pending)
            return pending.id
        }
        handle(name) { _ in }
        if isFirst {
            api.platform.tasks.start { await self.work(name) }
        } else if purpose.isUrgent || !purpose.mayYield {
            skipPause(name)
        }
        return SubmittedChange(latch: change.outcome) { self.handle(name) { $0.cancel(id) } }
    }

    /// Makes the task of a name begin its next attempt without a pause.
    func skipPause(_ name: LockName) { state.withLock { $0.workers[name]?.pauseEnd }?.open(()) }

    /// Reports a watch event for a Lease. A renewal that waits for its turn then checks again.
    func leaseChanged(_ name: LockName) {
        if state.withLock({ $0.workers[name]?.machine.awaitsTurn == true }) { skipPause(name) }
    }

    /// Announces the last releases of the store. They skip the ``QuietPeriod``, unless writes are slow.
    func beginClosing() { isClosing.store(true, ordering: .relaxed) }

    /// Fails all pending changes, and all that are submitted later.
    func close() {
        let names = state.withLock { state in
            state.isClosed = true
            return state.workers.keys.sorted()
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

    /// Performs a step, and returns the next one; `nil` once the name has no pending change.
    private func perform(_ step: WriterMachine.Step, _ name: LockName) async throws(APIFailure) -> WriterMachine.Step? {
        switch step {
        case .begin:
            return begin(name)
        case .pause(let end):
            if now < end { await state.withLock { $0.workers[name]?.pauseEnd }?.wait(until: end, on: api.clock) }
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

    /// Begins an attempt, or removes the worker if it is idle.
    private func begin(_ name: LockName) -> WriterMachine.Step? {
        let hasWork = state.withLock { state in
            guard state.workers[name]?.machine.isIdle == false else {
                state.workers[name] = nil
                return false
            }
            state.workers[name]?.pauseEnd = Latch()
            state.workers[name]?.hasSent = false
            return true
        }
        guard hasWork else { return nil }
        let cached = cache[name]
        let isRecent = cached?.isProbablyLatest(for: cache.client, at: now) ?? false
        return handle(name) { $0.begin(cached: cached, isRecent: isRecent, moment) }
    }

    /// Sends one request, and measures its latency if it is a write.
    private func send(_ verb: APIRequest.Verb, _ name: LockName, _ body: JSON? = nil) async throws(APIFailure)
        -> APIClient.Reply
    {
        let priority = state.withLock { $0.workers[name]?.nextPriority() } ?? .normal
        let path = verb == .create ? api.cluster.leases : cache.path(of: name)
        let request = APIRequest(verb: verb, path: path, body: body, priority: priority)
        guard body != nil else { return try await api.send(request) }
        let start = now
        do {
            let reply = try await api.send(request)
            latencies.withLock { $0.add(reply.server.roundTrip, wasStored: reply.body != nil) }
            return reply
        } catch {
            // A write that times out counts as a sample, too. After a conflict the server calls a mutating webhook
            // again, which can exceed the timeout.
            if error.mayTakeEffect { latencies.withLock { $0.add(start.duration(to: now), wasStored: false) } }
            throw error
        }
    }

    /// Puts a reply into the cache. If the reply is unusable, the request may still have been carried out.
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
        var idlePause: Latch<Void>?
        let result = state.withLock { state -> Result? in
            guard var worker = state.workers.removeValue(forKey: name) else { return nil }
            if state.isClosed { worker.machine.close() }
            let result = event(&worker.machine)
            worker.machine.clockReached(now)
            ended = worker.machine.takeEnded()
            if worker.machine.isIdle { idlePause = worker.pauseEnd }
            reschedule(name, &worker)
            state.workers[name] = worker
            return result
        }
        for (change, end) in ended { change.deliver(end) }
        idlePause?.open(())
        return result
    }

    /// Sets the timer to the earliest deadline of the pending changes.
    private func reschedule(_ name: LockName, _ worker: inout Worker) {
        let due = worker.machine.nextWake
        guard due != worker.timer?.due else { return }
        api.timers.cancel(worker.timer.take()?.ticket)
        guard let due else { return }
        worker.timer = (api.timers.schedule(at: due) { self.handle(name) { _ in } }, due)
    }
}
