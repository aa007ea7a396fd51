import Synchronization

/// Batches the events that `dlock serve` writes to its owner, the process for which it holds locks.
///
/// The events of one turn of the store's event loop (`executor`) share a write, and so wake the owner only once. They
/// keep the order in which they were sent.
final class EventBatcher: Sendable {
    private let executor: (any TaskExecutor)?
    private let write: @Sendable ([ServeEvent]) -> Void
    private let batch = Mutex<[ServeEvent]>([])

    /// Without an executor, each event is written at once. `write` must not block.
    init(on executor: (any TaskExecutor)?, write: @escaping @Sendable ([ServeEvent]) -> Void) {
        self.executor = executor
        self.write = write
    }

    func send(_ event: ServeEvent) {
        guard let executor else { return write([event]) }
        let isFirst = batch.withLock { batch in
            batch.append(event)
            return batch.count == 1
        }
        // The task runs after the jobs that are already queued on the executor, so their events join this batch.
        if isFirst { Task(executorPreference: executor) { self.flush() } }
    }

    func flush() {
        // Written under the mutex, so that batches stay in order.
        batch.withLock { batch in
            write(batch)
            batch.removeAll(keepingCapacity: true)
        }
    }
}
