import DistributedLocks
import Synchronization

/// The open requests of one owner. Each is a task, and `release` cancels it.
final class ServeSession: Sendable {
    private struct OpenRequest {
        /// `nil` while it is being started.
        var task: Task<Void, any Error>?
        let turn: RequestTurns.Turn?
    }

    let service: LockService
    let timers: Timers
    let turns: RequestTurns
    let ownerClock = Mutex(OwnerClock())
    /// Must not block.
    let send: @Sendable (ServeEvent) -> Void
    /// On the store's executor, a request needs the fewest thread switches.
    private let executor: (any TaskExecutor)?
    private let limit: Int
    private let requests = Mutex<[Int64: OpenRequest]>([:])
    private let running = BackgroundTasks()

    /// `store` is that of the service.
    init(
        _ service: LockService,
        store: any LockStore,
        limit: Int = ServeLimits.openRequests,
        send: @escaping @Sendable (ServeEvent) -> Void
    ) {
        self.service = service
        executor = store.executor
        self.limit = limit
        self.send = send
        timers = Timers(clock: service.clock)
        turns = RequestTurns(service, servers: store as? any Reconnecting)
    }

    /// Only one thread at a time may call it.
    func receive(_ request: ServeRequest) {
        switch request {
        case .acquire(let id, let acquire):
            receive(.clock(acquire.clock))
            open(id, acquire)
        case .release(let id):
            release(id)
        case .clock(let seconds):
            ownerClock.withLock { $0.report(seconds, at: service.clock.now) }
        case .bad(let id, let message):
            refuse(id, message)
        }
    }

    /// Ends all requests, and closes the service.
    func close() async {
        // Newer requests tend to wait for older ones, and need not be granted on the way out.
        let open = requests.withLock { $0.sorted { $0.key > $1.key } }
        for (_, request) in open { request.task?.cancel() }
        try? await running.idle.value()
        timers.close()
        await service.close()
    }

    private func isOpen(_ id: Int64) -> Bool { requests.withLock { $0[id] != nil } }

    private func refuse(_ id: Int64?, _ message: String) {
        let failure = ServeFailure(LockError.invalid(message))
        guard let id, !isOpen(id) else { return send(.error(failure)) }
        send(.ended(id: id, failure))
    }

    private func release(_ id: Int64) {
        // Under the mutex, so that a request that is ending cannot stay in its line.
        let task = requests.withLock { requests in
            let request = requests[id]
            if let turn = request?.turn { turns.release(turn) }
            return request?.task
        }
        task?.cancel()
    }

    private func open(_ id: Int64, _ acquire: AcquireRequest) {
        guard !isOpen(id) else { return refuse(nil, "the id \(id) is in use until its event \"ended\"") }
        guard requests.withLock({ $0.count }) < limit else {
            return send(.ended(id: id, .tooManyRequests(limit: limit)))
        }
        let turn = turns.add(id, acquire.request)
        let request = ServedRequest(id: id, acquire: acquire, turn: turn, start: service.clock.now, session: self)
        requests.withLock { $0[id] = OpenRequest(turn: turn) }
        running.begin()
        let task = Task.begun(on: executor) { [self] in
            let end = await request.run()
            // In this order, since the owner may reuse the id at once.
            requests.withLock { $0[id] = nil }
            if let turn { turns.ended(turn) }
            send(end)
            running.end()
        }
        requests.withLock { $0[id]?.task = task }
    }
}
