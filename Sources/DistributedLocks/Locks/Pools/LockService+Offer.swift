// Lets the holder of a pool's resource learn that a waiter needs it. Waiters of a pool do not normally queue for the
// lock of a resource, so the store would report no contention to its holder. A holder that is willing to yield
// therefore publishes an *offer*: a shared claim on `POOL:pool:,yield`, whose label names the resource and its token.

extension LockService {
    /// Keeps an offer for a resource published in the background, until the resource's lease ends. A waiter that needs
    /// the resource then queues for its lock, which the store reports to the holder.
    package func offer(_ held: HeldResource<Lease>) {
        guard signalsContention, let name = try? PoolLayout(name: held.entry.name).offers else { return }
        let entry = PoolEntry(resource: ResourceName(held.name.utf8), token: held.lease.storeToken, label: nil)
        let lock = readWriteLock(name, options: briefOptions(label: entry.text(limit: capabilities.maximumLabelLength)))
            .read
        let task = Task.begun(on: configuration.taskExecutor) { [self] in
            while true {
                do {
                    let offer = try await acquirePart(lock, as: OwnerID(from: configuration.random), .unlimited)
                    // Sleeps until the offer is lost or the task is cancelled. The loop replaces a lost offer.
                    for await _ in offer.states {}
                    await offer.release()
                } catch let error as LockError where error.isTemporary {}
                try checkOpen()
                try await clock.sleep(for: .seconds(1))
            }
        }
        held.lease.record.observe(at: clock.now) { if !$0.isValid { task.cancel() } }
    }
}
