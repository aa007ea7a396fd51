import Synchronization

/// A watch of a name and of its pool's queue, or of all names. It turns their events into signals, and ends with this
/// object.
final class RunningWatch: Sendable {
    private final class Events: Sendable {
        private struct State {
            /// The watches that have not begun.
            var pending: Set<LockName?>
            var hasEnded = false
        }

        private let names: [LockName?]
        private let state: Mutex<State>
        private let observers = ChangeObservers<Int>()

        init(_ name: LockName?) {
            names = if let name, let queue = try? PoolLayout(name: name).queue { [name, queue] } else { [name] }
            state = Mutex(State(pending: Set(names)))
        }

        var hasEnded: Bool { state.withLock { $0.hasEnded } }

        func add(_ signal: ChangeSignal) -> Bool {
            state.withLock { state in
                guard state.pending.isEmpty, !state.hasEnded else { return false }
                observers.add(signal, for: 0)
                return true
            }
        }

        func run(on store: any StoreFacets) async {
            await withTaskGroup(of: Void.self) { group in
                for name in names {
                    group.addTask { try? await store.watch(name) { self.changed(name) } }
                }
                await group.next()
                state.withLock { $0.hasEnded = true }
                observers.raiseAll()
                group.cancelAll()
            }
        }

        private func changed(_ name: LockName?) {
            state.withLock { _ = $0.pending.remove(name) }
            observers.raiseAll()
        }
    }

    let name: LockName?
    let start: LeaseClock.Instant
    private let events: Events
    private let task: Task<Void, Never>

    init(_ name: LockName?, on store: any StoreFacets, executor: (any TaskExecutor)?) {
        let events = Events(name)
        self.name = name
        self.events = events
        start = store.clock.now
        task = Task(executorPreference: executor) { await events.run(on: store) }
    }

    deinit {
        task.cancel()
    }

    var hasEnded: Bool { events.hasEnded }

    /// Raises a signal at the next change, or when the watch ends.
    ///
    /// - Returns: `false` if it could miss a change: it has not begun, or has ended.
    func add(_ signal: ChangeSignal) -> Bool { events.add(signal) }
}
