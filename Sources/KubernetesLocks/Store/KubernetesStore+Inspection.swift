public import DistributedLocks
import Synchronization

// Reading the state of locks: status, list, notes, and watching for changes. Each result comes from a read of the
// server, never from the cache alone. The only write is the registration of an observer, which adds the label that this
// client's watch selects.
extension KubernetesStore {
    /// How long a signal is watched for. A client registers for twice this time, so that later calls need no write.
    private static let observation = Duration.seconds(120)
    private static let maximumObservers = 128

    /// The holders and waiters of `name`; see `LockStore.status`.
    public func status(of name: LockName) async throws -> LockStatus {
        let view = try await cache.read(name)
        try await namespace.check(hasLeases: view.object != nil)
        return view.status(at: clock.now)
    }

    /// The status of `name`, and a signal for its next change; see `LockStore.status(of:raising:)`.
    ///
    /// The call registers this client in the Lease. Without the right to do so, or beyond 128 observers, the caller has
    /// to poll.
    public func status(of name: LockName, raising signal: ChangeSignal) async throws -> LockStatus {
        let view = try await cache.read(name)
        let now = clock.now
        if try await register(in: view, at: now) {
            monitor.observe(view, at: now, signal, until: now.advanced(by: Self.observation))
        } else {
            signal.decline()
        }
        return view.status(at: now)
    }

    /// Makes sure that the Lease lists this client as an observer. Returns `false` if the caller has to poll.
    private func register(in view: LeaseView, at now: LeaseClock.Instant) async throws -> Bool {
        let (observers, end) = (view.live(at: now).observers, view.server.latest(at: now) + Self.observation)
        if let until = observers[cache.client], end <= until { return true }
        guard observers.count < Self.maximumObservers || observers[cache.client] != nil,
            observerDenial.withLock({ $0 }).map({ $0.duration(to: now) > Self.observation }) ?? true
        else { return false }
        // The write would have to wait for the holder's renewal. Polling for a moment is better.
        let quiet = QuietPeriod(latency: writer.latency.high, isWithdrawal: false)
        guard !quiet.isOn(in: view, at: now) else { return false }
        do {
            return try await change(view.name, .observing) { annotation, write, _ in
                // The registration is undone if other observers have filled the Lease since the read.
                annotation.observers[write.client] = end + Self.observation
                return annotation.observers.count <= Self.maximumObservers
                    || annotation.observers.removeValue(forKey: write.client) == nil
            }.value
        } catch let error as LockError where error.cause == .server(code: "403") && !error.isOutage {
            observerDenial.withLock { $0 = now }
            return false
        }
    }

    /// All names that are held or waited for, also by other libraries, in byte order. Needs the verb `list`.
    public func list() async throws -> [LockStatus] {
        var (all, query) = ([LockStatus](), [String: String]())
        while true {
            let (views, next) = cache.page(in: try await api.read(cache.listRequest(query)))
            try await namespace.check(hasLeases: !views.isEmpty)
            all += views.map { $0.status(at: clock.now) }.filter { !$0.isIdle }
            guard let next, next != query["continue"] else { return all.sorted { $0.name < $1.name } }
            query["continue"] = next
        }
    }

    /// The note beside `name`, and the time of the server in whole seconds; see `LockStore.note`.
    public func note(of name: LockName) async throws -> LockNote {
        let view = try await cache.read(name)
        return LockNote(bytes: view.annotation.note?.bytes ?? [], storeTime: view.server.date)
    }
}

extension KubernetesStore {
    package var watchesChanges: Bool { true }

    /// Calls `onChange` when the watch has begun, and for each change of the holders or waiters.
    package func watch(_ name: LockName?, onChange: @escaping @Sendable () -> Void) async throws {
        let seen = Mutex<[LockName: (holders: [RecordEntry], waiters: [OwnerID])]>([:])
        let onEvent: @Sendable (WatchEvent?) -> Void = { event in
            switch event {
            case .changed(let object):
                // The heartbeats of waiters change no status.
                let (name, record) = (object.annotation.name, object.annotation.record)
                let claims = (holders: Array(record.holders), waiters: record.waiters.map(\.owner))
                if let last = seen.withLock({ $0.updateValue(claims, forKey: name) }), last == claims { return }
            case .gone(let object): seen.withLock { $0[object.annotation.name] = nil }
            case .failed, .other, nil: break
            }
            onChange()
        }
        do throws(APIFailure) {
            try await api.watch(name?.leaseSelector ?? [:], onEvent: onEvent)
        } catch {
            throw error.thrown
        }
    }
}
