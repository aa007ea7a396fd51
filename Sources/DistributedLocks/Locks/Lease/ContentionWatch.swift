/// Notices a waiter in a store whose grants have no ``ContentionSignal``, by following the status of the lock.
///
/// It runs only for a holder that has asked, so the others pay nothing.
struct ContentionWatch: Sendable {
    /// The least time between two reads. A waiter counts if both show it: on ZooKeeper, a request that does not wait
    /// can be in the queue for a moment.
    private static let readInterval = Duration.milliseconds(100)
    /// After an error, and in a store without change signals.
    private static let pollInterval = Duration.seconds(1)
    /// A signal can be lost.
    private static let signalTimeout = Duration.seconds(30)

    private let store: any LockStore
    private let name: LockName

    /// Calls `action` for the first waiter. The watch ends with the lease.
    static func start(_ record: LeaseRecord, _ keeper: LeaseKeeper, action: @escaping @Sendable () -> Void) {
        let watch = ContentionWatch(store: keeper.store, name: record.name)
        let task = Task(executorPreference: keeper.configuration.taskExecutor) {
            try await watch.waitForWaiter()
            action()
        }
        record.observe(at: keeper.clock.now) { state in
            if !state.isValid { task.cancel() }
        }
    }

    private func waitForWaiter() async throws {
        var seen: Set<OwnerID?> = []
        while true {
            try Task.checkCancellation()
            let changed = Latch<Void>()
            let signal = ChangeSignal(coversLeases: false) { changed.open(()) }
            // The store keeps only a weak reference.
            defer { withExtendedLifetime(signal) {} }
            let status = try? await store.status(of: name, raising: signal)
            let waiters = Set(status?.waiters.filter(\.mayWait).map(\.owner) ?? [])
            if !waiters.isDisjoint(with: seen) { return }
            seen = waiters

            try await store.clock.sleep(for: Self.readInterval)
            guard waiters.isEmpty else { continue }
            let timeout = status == nil || signal.isDeclined ? Self.pollInterval : Self.signalTimeout
            await changed.wait(until: store.clock.now.advanced(by: timeout), on: store.clock)
        }
    }
}
