import Synchronization

/// Watches the lock of a ``SideNote`` for a writer in its queue, and removes holders that are dead or paused.
struct WriterWatch: Sendable {
    /// A writer that holds the name from one check to the next is removed.
    private static let interval = Duration.seconds(2)
    /// A write can take a dozen round trips. If the store is this far away, a writer gets a second interval.
    private static let slowAnswer = Duration.milliseconds(100)

    let service: LockService
    let name: LockName

    /// Returns when the queue stands still, and its holder cannot be removed.
    func run() async throws {
        var writer = try await currentWriter()
        if writer != nil || service.capabilities.writesCompete { service.noteQueueMoved() }
        var misses = 0
        while true {
            try await service.clock.sleep(for: Self.interval)
            let asked = service.clock.now
            let status = try await service.store.status(of: name)
            let current = Self.writer(in: status)
            // Writers that poll leave gaps.
            let isBetweenWriters = status.isIdle && service.capabilities.writesCompete
            let allowedMisses = asked.duration(to: service.clock.now) < Self.slowAnswer ? 0 : 1
            if current != writer || isBetweenWriters {
                writer = current
            } else if misses < allowedMisses {
                misses += 1
                // It will move in any case, so a record must not give up before that.
                if current != nil, service.capabilities.forcesRelease { service.noteQueueMoved() }
                continue
            } else {
                guard let current, service.capabilities.forcesRelease else { return }
                try await remove(current)
                writer = try await currentWriter()
            }
            misses = 0
            service.noteQueueMoved()
        }
    }

    private func currentWriter() async throws -> OwnerID? {
        Self.writer(in: try await service.store.status(of: name))
    }

    private static func writer(in status: LockStatus) -> OwnerID? {
        status.holders.first { $0.holder.label == LockStatus.noteLabel }?.owner
    }

    private func remove(_ writer: OwnerID) async throws {
        try Task.checkCancellation()
        do {
            _ = try await service.store.forceRelease(name, from: .owner(writer))
        } catch LockError.busy {
            // Another writer has followed.
        }
    }
}

extension LockService {
    func noteQueueMoved() {
        let now = clock.now
        lastNoteQueueMove.withLock { $0 = now }
    }
}
