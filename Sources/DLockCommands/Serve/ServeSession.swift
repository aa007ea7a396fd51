import DistributedLocks
import Synchronization

/// The open requests of `dlock serve`, which holds locks for another process, its "owner".
///
/// The owner gives each request an id. A request waits for its locks in a task, and then has a ``ServedHold``. The
/// owner's `release` cancels the task, or ends the hold. Each request ends with exactly one event `ended`, and its id
/// is in use until then.
final class ServeSession: Sendable {
    let service: LockService
    let clock: LeaseClock
    let timers: Timers
    /// Keeps the requests for one name in the order of the input.
    let turns: RequestTurns
    /// The answers to `status`, which can be long. A burst for one name needs only a few.
    let statuses = SharedReads<JSONValue>(atATime: 1)
    /// Translates deadlines to the owner's clock, from the readings that come with its requests.
    let ownerClock = Mutex(OwnerClock())
    /// Sends an event to the owner. Must not block.
    let send: @Sendable (ServeEvent) -> Void
    /// Sends a warning to the owner. Must not block.
    let warn: @Sendable (String) -> Void
    /// On the store's executor, a request needs the fewest thread switches.
    let executor: (any TaskExecutor)?
    /// `nil` on a real store.
    let simulation: ServeSimulation?
    /// The most requests that may be open at once.
    private let limit: Int
    private let closing = Latch<Void>()
    private let requests = Mutex<[Int64: OpenRequest]>([:])
    /// The ids of the holds that may have no timer yet.
    private let youngHolds = Mutex<[Int64]>([])
    private let running = BackgroundTasks()

    /// The kernel ends the other processes of a container, and Node its last file operations, well within this time.
    private static let deferral = Duration.seconds(1)

    /// `store` must be the store of `service`.
    init(
        _ service: LockService,
        store: any LockStore,
        simulation: ServeSimulation? = nil,
        limit: Int = ServeLimits.openRequests,
        warn: @escaping @Sendable (String) -> Void,
        send: @escaping @Sendable (ServeEvent) -> Void
    ) {
        self.service = service
        clock = service.clock
        executor = store.executor
        self.simulation = simulation
        self.limit = limit
        self.warn = warn
        self.send = send
        timers = Timers(clock: service.clock, executor: store.executor)
        turns = RequestTurns(service)
    }

    /// Handles one line of input. Only one thread at a time may call it. With a store that has an executor, it blocks
    /// only for a request that ``ServeRequest/readsTimeZone``.
    func receive(_ request: ServeRequest) {
        switch request {
        case .acquire(let id, let acquire):
            receive(.clock(acquire.clock))
            open(id, acquire)
        case .once(let id, let once):
            receive(.clock(once.lock.clock))
            open(id, once)
        case .lead(let id, let lead):
            receive(.clock(lead.clock))
            open(id, lead)
        case .status(let id, let name):
            open(id) { try await ServedQuery(id: id, session: self).status(of: name) }
        case .history(let id, let name):
            open(id) { try await ServedQuery(id: id, session: self).history(of: name) }
        case .connect(let id, let timeout):
            open(id) { try await ServedQuery(id: id, session: self).connect(timeout: timeout) }
        case .simulate(let id, let request):
            open(id) { try await self.simulate(request, as: id) }
        case .release(let id, let outcome):
            release(id, outcome)
        case .clock(let seconds):
            ownerClock.withLock { $0.report(seconds, at: clock.now) }
        case .bad(let id, let message):
            refuse(id, message)
        }
    }

    /// Ends all requests, and closes the service. With `defersReleases`, the locks that are still held last a moment
    /// longer.
    func close(defersReleases: Bool = false) async {
        closing.open(())
        // End the newest first: newer requests tend to wait for older ones, and need not be granted on the way out.
        let ids = requests.withLock { $0.keys.sorted(by: >) }
        let deferred = defersReleases ? requests.withLock { $0.values.compactMap(\.hold) } : []
        let end = clock.now.advanced(by: Self.deferral)
        for hold in deferred { hold.keep(until: end) }
        for id in ids { release(id, nil) }
        try? await running.idle.value()
        // Such a store frees the locks when the service closes. If this process is killed first, its session expires.
        if !service.capabilities.releasesLater, !deferred.isEmpty {
            try? await clock.sleep(until: end)
        }
        timers.close()
        await service.close()
    }

    /// What the owner has reported about the body of an open job.
    func outcome(of id: Int64) -> RunOutcome? { requests.withLock { $0[id]?.outcome } }

    /// Runs `work` in a task that closing cancels, but not the `release` of the caller's request.
    func untilClosing<Value: Sendable>(_ work: @escaping @Sendable () async -> Value) async -> Value {
        let working = Task(executorPreference: executor) { await work() }
        let cancelling = Task(executorPreference: executor) { [closing] in
            try await closing.value()
            working.cancel()
        }
        defer { cancelling.cancel() }
        return await working.value
    }

    private func isOpen(_ id: Int64) -> Bool { requests.withLock { $0[id] != nil } }

    /// Answers a bad request with its `ended`. Without an id, or with that of an open request, which must not seem to
    /// have ended, the answer is a general `error`.
    private func refuse(_ id: Int64?, _ message: String) {
        let failure = ServeFailure(LockError.invalid(message))
        guard let id, !isOpen(id) else { return send(.error(failure)) }
        send(.ended(id: id, failure))
    }

    private func simulate(_ request: SimulationRequest, as id: Int64) async throws -> ServeEvent {
        guard let simulation else { throw LockError.invalid(#""simulate" needs dlock serve --simulate"#) }
        try await simulation.perform(request)
        // A test goes on at the answer, and must know of a loss by then.
        for request in requests.withLock({ Array($0.values) }) { request.hold?.update() }
        return .ended(id: id, nil)
    }

    private func release(_ id: Int64, _ outcome: RunOutcome?) {
        // Tell `turns` under the mutex. Otherwise a request that is just ending could stay there as releasing for ever.
        let released = requests.withLock { requests -> (OpenRequest, OpenRequest.Phase)? in
            guard let request = requests[id], let former = request.release(outcome) else { return nil }
            if let turn = request.turn { turns.release(turn) }
            return (request, former)
        }
        switch released {
        case (_, .waiting(let task))?:
            task.cancel()
        case (let request, .holding(let hold))?:
            _ = Task.begun(on: executor) { [self] in finish(request, with: await hold.end()) }
        default:
            break
        }
    }

    private func open(_ id: Int64, _ acquire: ServeAcquireRequest) {
        guard admit(id, for: acquire.request.name) else { return }
        let turn = turns.add(id, acquire.request)
        let request = ServedRequest(id: id, acquire: acquire, turn: turn, start: clock.now, session: self)
        start(id, for: acquire.request.name, turn: turn) { try await request.run() }
    }

    private func open(_ id: Int64, _ once: OnceRequest) {
        guard admit(id, for: once.lock.name) else { return }
        // Make the schedule on this thread, since a task runs on the store's event loop, which a time zone would block.
        let schedule = Result { try once.makeSchedule() }
        let turn = turns.addJob(id, for: once.lock.name)
        let now = clock.now
        start(id, for: once.lock.name, turn: turn) {
            try await ServedJob(id: id, request: once, schedule: schedule.get(), turn: turn, start: now, session: self)
                .run()
        }
    }

    private func open(_ id: Int64, _ lead: ExclusiveRequest) {
        guard admit(id) else { return }
        let term = ServedTerm(id: id, request: lead, session: self)
        start(id, turn: turns.addCampaign(id, for: lead.name)) { try await term.run() }
    }

    private func open(_ id: Int64, _ work: @escaping @Sendable () async throws -> ServeEvent) {
        guard admit(id) else { return }
        start(id, turn: nil) { .ended(try await work()) }
    }

    /// Returns whether a request with this id may be opened, and refuses it if not.
    private func admit(_ id: Int64, for name: LockName? = nil) -> Bool {
        let (isOpen, count) = requests.withLock { ($0[id] != nil, $0.count) }
        guard !isOpen else {
            refuse(nil, "the id \(id) is in use until its event \"ended\"")
            return false
        }
        guard count < limit else {
            send(.ended(id: id, .tooManyRequests(limit: limit)))
            return false
        }
        // The last tenth is for other names, so that the waiters of one slow holder cannot fail all requests.
        let share = limit - limit / 10
        if count >= share, let name, requests.withLock({ $0.values.contains { $0.name == name } }) {
            send(.ended(id: id, .tooManyRequests(limit: share, for: name)))
            return false
        }
        return true
    }

    /// Runs a request in a task of its own, until it has ended or holds its locks.
    private func start(
        _ id: Int64,
        for name: LockName? = nil,
        turn: RequestTurns.Turn?,
        _ work: @escaping @Sendable () async throws -> RequestResult
    ) {
        let request = OpenRequest(id: id, name: name, turn: turn)
        requests.withLock { $0[id] = request }
        running.begin()
        let task = Task.begun(on: executor) { [self] in
            do {
                switch try await work() {
                case .ended(let event):
                    finish(request, with: event)
                case .granted(let hold):
                    if hold.begin(), request.keep(hold) { return awaitMaturity(of: id) }
                    finish(request, with: await hold.end())
                }
            } catch {
                finish(request, with: .ended(id: id, error is CancellationError ? nil : ServeFailure(error)))
            }
        }
        request.started(task)
    }

    private func finish(_ request: OpenRequest, with event: ServeEvent) {
        // Forget the request before `ended` is sent, since the owner may reuse the id at once.
        requests.withLock { $0[request.id] = nil }
        if let turn = request.turn { turns.ended(turn) }
        send(event)
        running.end()
    }

    /// One timer serves all young holds. It knows them by id, so that it does not keep those alive that have ended.
    private func awaitMaturity(of id: Int64) {
        let isFirst = youngHolds.withLock { ids in
            ids.append(id)
            return ids.count == 1
        }
        guard isFirst else { return }
        timers.schedule(at: clock.now.advanced(by: ServedHold.youth)) { [self] in
            let ids = youngHolds.withLock { exchange(&$0, with: []) }
            let open = requests.withLock { requests in ids.compactMap { requests[$0] } }
            for request in open { request.hold?.mature() }
        }
    }
}
