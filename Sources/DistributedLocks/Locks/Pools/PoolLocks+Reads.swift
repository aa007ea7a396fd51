// The reads of a pool that its requests share; see `PoolReads`.

extension PoolLocks {
    private var executor: (any TaskExecutor)? { service.configuration.taskExecutor }

    func readView(sharing views: SharedReads<PoolView>) async throws -> PoolView {
        try await views.valueOrOwnRead(of: name, on: executor) {
            let queue = try await status(of: queueName)
            return PoolView(queue: queue, entries: try await status(of: name))
        }
    }

    /// The holders as users see them.
    func readHolders() async throws -> [Holder] {
        try await service.poolReads.holders.valueOrOwnRead(of: name, on: executor) {
            try await service.store.status(of: name).asPool(queue: nil).holders.map { HoldMark.decode($0.holder) }
        }
    }

    /// Whether a claim waits for the lock of any of these resources.
    func isAwaited(anyOf resources: [ResourceName]) async throws -> Bool {
        let answers = await service.together(try resources.map(layout.lock(of:))) { lock in
            try await service.poolReads.awaited.valueOrOwnRead(of: lock, on: executor) {
                try await !service.store.status(of: lock).waiters.isEmpty
            }
        }
        return try answers.contains { try $0.get() }
    }

    private func status(of name: LockName) async throws -> LockStatus {
        try await service.outages.outlastingSlowLookup(name) { try await service.store.status(of: name) }
    }
}
