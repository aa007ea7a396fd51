extension FileSession {
    /// Whether the session's files and directory are still the ones that other sessions see.
    var isInPlace: Bool { directory.isInPlace && files.areInPlace }

    /// Whether the session has lost its files. Ends the session if it has not noticed that yet.
    func isLost() -> Bool {
        if registry.isClosed { return true }
        guard !isInPlace else { return false }
        breakDown()
        return true
    }

    /// Ends a session whose files are gone, and which other sessions count as dead already.
    func breakDown() {
        _ = registry.end(waits: .again, holds: .removed)
        files.remove()
        thread.stop()
        refuseWork(.again)
        wakeThread()
        files.hangUp()
        cache.clear()
    }

    /// Ends the session without waiting, as the end of the process would.
    func abandon() {
        for name in registry.end(waits: .closed(directory.label), holds: .closed) { _ = try? giveUp(name) }
        for file in cache.takeAll() { retire(file) }
        files.remove()
        thread.stop()
        refuseWork(.closed(directory.label))
        wakeThread()
    }

    /// Refuses the work that will not be done.
    func refuseWork(_ outcome: WaitOutcome<HeldClaim>) {
        changes.observers.raiseAll()
        for batch in workQueue.close() {
            for arrival in batch.arrivals { arrival.end(outcome) }
            for departure in batch.departures { departure.answer?.open(.success(.notFound)) }
        }
    }
}
