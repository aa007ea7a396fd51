extension Lease {
    /// Downgrades a write lock to a read lock atomically: other readers can join, and no writer comes in between.
    ///
    /// The fencing token stays the same. A read lock stays as it is.
    ///
    /// From the call on the lease counts as a read lock. If the store cannot be reached, the change continues in the
    /// background, and this method returns after ``LockConfiguration/releaseTimeout``; other readers wait until the
    /// store knows of the change.
    ///
    /// - Throws: ``LockError/unsupported(store:feature:)`` if the store cannot do that. ``LockError/invalid(_:)`` for
    ///   the permit of a semaphore; in the body of `once`, a pool or ``LockService/withLease(_:_:)``; and while a
    ///   re-entrant body runs under the lease. ``LockError/lost(_:_:)`` or ``LockError/released(_:)`` if the lease has
    ///   ended. `CancellationError` if the task is cancelled while another change of the same lease is in progress.
    public func downgrade() async throws {
        try await keeper.downgrade(record)
        try checkHeld()
    }

    /// Upgrades a read lock to a write lock, if no other client holds the lock or waits for it.
    ///
    /// Everything that was read under the lock is still true then. The lease gets a new fencing token. A write lock
    /// stays as it is.
    ///
    /// An upgrade never waits: two readers that both waited to become the writer would wait for each other forever.
    /// After `false`, release the lease, acquire the write lock, and read again, since another writer may have come in
    /// between.
    ///
    /// - Returns: Whether the lease is a write lock now.
    /// - Throws: As ``downgrade()``, but a re-entrant body may upgrade. Another ``LockError`` or `CancellationError` if
    ///   the outcome is not known: the lease is a read lock then. The store learns that in the background, and keeps
    ///   other readers out until then.
    public func tryUpgrade() async throws -> Bool {
        let isWriter = try await keeper.tryUpgrade(record)
        try checkHeld()
        return isWriter
    }
}

extension LeaseKeeper {
    /// Treats a lease as a read lock, and has the store do so, too.
    fileprivate func downgrade(_ record: LeaseRecord) async throws {
        try checkModeChange(of: record, to: .shared)
        try await record.beginModeChange()
        guard record.claim.mode == .exclusive else { return record.endModeChange() }
        if let refusal = record.becomeReader() {
            record.endModeChange()
            throw refusal
        }
        let end = clock.now.advanced(by: configuration.releaseTimeout)
        if let error = await value(of: settleAsReader(record, orElse: .exclusive), until: end) ?? nil { throw error }
    }

    /// Asks the store once for exclusive mode.
    ///
    /// - Returns: Whether the lease is exclusive now.
    fileprivate func tryUpgrade(_ record: LeaseRecord) async throws -> Bool {
        try checkModeChange(of: record, to: .exclusive)
        try await record.beginModeChange()
        guard record.claim.mode == .shared, record.state(at: clock.now).isValid else {
            defer { record.endModeChange() }
            return record.claim.mode == .exclusive
        }
        do {
            let answer = try await store.changeMode(of: record.claim, to: .exclusive)
            switch answer {
            case .changed(let token): record.setMode(.exclusive, token.raised(by: configuration.tokenOffset))
            case .refused: break
            case .notHeld: lose(record)
            }
            record.endModeChange()
            return answer != .refused
        } catch {
            // The store may have made the change.
            _ = settleAsReader(record, orElse: .shared)
            throw error
        }
    }

    private func checkModeChange(of record: LeaseRecord, to mode: LockMode) throws(LockError) {
        guard record.claim.mode.kind != .permit else {
            throw .invalid(
                "\"\(record.claim.name)\" is held as a semaphore; only read and write locks can be upgraded or downgraded"
            )
        }
        if record.claim.mode != mode, let refusal = record.refusal(of: mode == .shared ? .downgrade : .upgrade) {
            throw refusal
        }
        guard store.capabilities.changesModes else {
            throw .unsupported(store: store.label, feature: "upgrading or downgrading a lock")
        }
    }

    /// Has the store treat a lease as a read lock: again and again, until the store has confirmed it or the lease has
    /// ended. Then it ends the change of the mode.
    ///
    /// - Parameters:
    ///   - record: The lease, which counts as a read lock already.
    ///   - mode: The mode that the lease keeps if the store refuses.
    /// - Returns: Opens at the end, with the error if the store refuses.
    private func settleAsReader(_ record: LeaseRecord, orElse mode: LockMode) -> Latch<LockError?> {
        let result = Latch<LockError?>()
        renewals.start {
            let refusal = await self.confirmAsReader(record)
            if refusal != nil { record.setMode(mode, record.token) }
            record.endModeChange()
            result.open(refusal)
        }
        return result
    }

    private func confirmAsReader(_ record: LeaseRecord) async -> LockError? {
        var backoff = Backoff(random: configuration.random)
        while record.state(at: clock.now).isValid {
            do {
                if try await store.changeMode(of: record.claim, to: .shared) == .notHeld { lose(record) }
                return nil
            } catch let error as LockError {
                switch error {
                case .unsupported, .invalid: return error
                default: log.modeChangeFailed(record, error)
                }
            } catch {
                return nil
            }
            guard await renewals.pause(for: backoff.next(), on: clock) else { break }
        }
        return nil
    }

    /// The store no longer holds the claim.
    private func lose(_ record: LeaseRecord) {
        handle(record) { machine, now in machine.lossReported(.removed, at: now) }
    }
}
