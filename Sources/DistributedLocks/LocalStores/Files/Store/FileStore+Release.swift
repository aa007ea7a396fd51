extension FileStore {
    /// Releases or withdraws a claim; see `LockStore.release(_:)`.
    ///
    /// - Throws: `LockError`, also if another process keeps the file locked for some seconds.
    public func release(_ claim: LockClaim) async throws -> ClaimRemoval {
        // Without a session this store has no claims.
        guard let session = try sessionIfAny() else { return .notFound }
        let isHeld = session.registry.isHeld(claim.owner)
        if !isHeld, session.registry.uses(claim.name) || session.workQueue.isBusy(with: claim.name) {
            return try await withdraw(claim, session)
        }
        do {
            let result = try await section(.limited(.seconds(5), session.stuck(claim.name))) { () throws(LockError) in
                try session.remove(claim, isHeld: isHeld)
            }
            guard case .done(let removal) = result else {
                session.registry.forget(claim.owner)
                return .notFound
            }
            return removal == .absent ? .notFound : .removed
        } catch is CancellationError {
            throw session.stuck(claim.name)
        } catch let error as LockError {
            // A store that cannot read the file has not been able to write into it either.
            if case .storeFailed = error, !isHeld { return .notFound }
            throw error
        }
    }

    /// Withdraws a claim that waits, or is on its way into the queue, together with other departures.
    private func withdraw(_ claim: LockClaim, _ session: FileSession) async throws -> ClaimRemoval {
        let answer = Latch<Result<ClaimRemoval, LockError>>()
        let departure = WorkQueue.Departure(claim: claim, answer: answer, since: .now)
        guard session.submit(departure) else { return .notFound }
        guard let result = await answer.value(for: answer.enter()) else { return .notFound }
        return try result.get()
    }

    /// A deferred release: the claim expires after `delay`, even without this process; see
    /// `LockStore.release(_:after:)`.
    ///
    /// - Throws: `LockError`, also if another process keeps the file locked for some seconds.
    public func release(_ claim: LockClaim, after delay: Duration) async throws -> ClaimRemoval {
        guard let session = try sessionIfAny() else { return .notFound }
        let kept = KeptUntil(after: delay, settings.configuration.bootClock, settings.wallClock)
        do {
            let result = try await section(.limited(.seconds(5), session.stuck(claim.name))) { () throws(LockError) in
                try session.keep(claim, until: kept)
            }
            guard case .done(true) = result else { return .notFound }
            return .removed
        } catch is CancellationError {
            throw session.stuck(claim.name)
        }
    }

    /// Changes the mode of a held claim; see `LockStore.changeMode(of:to:)`.
    ///
    /// - Throws: `LockError`, also if another process keeps the file locked for some seconds; or `CancellationError`.
    public func changeMode(of claim: LockClaim, to mode: LockMode) async throws -> ModeChange {
        guard let session = try sessionIfAny() else { return .notHeld }
        let result = try await section(.limited(.seconds(5), session.stuck(claim.name))) { () throws(LockError) in
            try session.setMode(mode, of: claim)
        }
        guard case .done(let answer) = result else { return .notHeld }
        return answer
    }

    /// Forces the release of `name`, and notifies its holders; see `LockStore.forceRelease(_:from:)`.
    ///
    /// - Throws: `LockError` or `CancellationError`.
    public func forceRelease(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        guard mayExist else { return [] }
        let session = try session()
        let result = try await section(.limited(.seconds(1), stopped(name, session))) { () throws(LockError) in
            try session.removeHolders(of: name, meantBy: condition)
        }
        guard case .done(let holders) = result else { return [] }
        return holders
    }
}

extension FileStore {
    package func removeWaiter(_ claim: LockClaim) async throws {
        let session = try session()
        _ = try await section(.limited(.seconds(1), stopped(claim.name, session))) { () throws(LockError) in
            try session.removeWaiter(claim)
        }
    }
}
