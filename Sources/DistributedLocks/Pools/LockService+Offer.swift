extension LockService {
    /// Tells the waiters of a pool that the holder of a resource yields, until its lease ends. A waiter that needs the
    /// resource then queues for it, which the store reports to the holder.
    package func offer(_ held: HeldResource<Lease>) {
        guard signalsContention, let name = try? PoolLayout(name: held.entry.name).offers else { return }
        let entry = PoolEntry(resource: ResourceName(held.name.utf8), token: held.lease.storeToken, label: nil)
        let lock = readWriteLock(name, options: briefOptions(label: entry.text(limit: capabilities.maximumLabelLength)))
            .read
        let task = Task.begun(on: configuration.taskExecutor) { [self] in
            while true {
                do {
                    let offer = try await acquirePart(lock, as: OwnerID(from: configuration.random), .unlimited)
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
