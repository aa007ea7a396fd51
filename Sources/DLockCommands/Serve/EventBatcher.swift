import DistributedLocks
import Synchronization

/// Batches the events that `dlock serve` writes to its owner, the process for which it holds locks.
///
/// The events of one turn of the store's event loop share a write, and so wake the owner only once. They keep the order
/// in which they were sent.
final class EventBatcher: Sendable {
    private let loop: (any EventLoopAccess)?
    private let write: @Sendable ([ServeEvent]) -> Void
    private let batch = Mutex<[ServeEvent]>([])

    /// Without a loop, each event is written at once. `write` must not block.
    init(on loop: (any EventLoopAccess)?, write: @escaping @Sendable ([ServeEvent]) -> Void) {
        self.loop = loop
        self.write = write
    }

    func send(_ event: ServeEvent) {
        guard let loop else { return write([event]) }
        let isFirst = batch.withLock { batch in
            batch.append(event)
            return batch.count == 1
        }
        // The flush runs after the jobs that are already queued on the loop, so their events join this batch.
        if isFirst { loop.execute { self.flush() } }
    }

    func flush() {
        // Written under the mutex, so that batches stay in order.
        batch.withLock { batch in
            write(batch)
            batch.removeAll(keepingCapacity: true)
        }
    }
}
