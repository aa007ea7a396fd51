// Waits until a job may begin: for its period, and for its lock.
//
// A start shortly before a period counts for that period, since the clocks of machines differ. Its work must not begin
// while the previous period is still open, so it waits. It does so without the lock and before the mark, which leaves
// the period to another client if this one ends meanwhile.

extension OnceMarker {
    /// The outcome of the wait.
    package enum Turn: Sendable {
        /// The slot needs a run, and its locks are held. They are not handed out yet.
        case due(DueRun, LeaseGroup)
        /// The slot has this run. The caller releases the locks, if they were needed to find that out.
        case done(OnceRun, LeaseGroup?)
    }

    /// How a caller waits.
    package struct WaitOptions: Sendable {
        /// Whether to wait for the end of a period's run that is under way. A named slot always does.
        package var waitsForEnd = false
        /// Whether a run counts as under way only once its holder has shown that it lives.
        package var watchesHolder = false
        /// The caller's timeout, which also limits that watch.
        package var timeout: Duration?
        /// Called before each wait for a period, with its length.
        package var onPeriodWait: @Sendable (Duration) -> Void = { _ in }

        package init() {}
    }

    /// Waits for the period and acquires the locks, unless the slot has its run.
    ///
    /// - Parameters:
    ///   - options: How to wait.
    ///   - acquire: Acquires the locks. It gets the part of the caller's timeout that has been used up.
    /// - Returns: The outcome.
    /// - Throws: The errors of `acquire` and of the store. No lock is held then.
    package func awaitTurn(
        _ options: WaitOptions,
        acquire: @escaping @Sendable (_ waited: Duration) async throws -> LeaseGroup
    ) async throws -> Turn {
        try await checkNotInsideOwnLock()
        let clock = lock.service.clock
        var periodWait = PeriodWait()
        var trustsHolder = !options.watchesHolder
        while true {
            // The usual case, in which the slot is done, needs no lock.
            let finding = try await lookWithoutLock()
            if case .done(let run) = finding, endsWait(run, options) {
                lock.service.keeper.storeAccepted()
                if trustsHolder || !run.isUnderWay { return .done(run, nil) }
                let asked = clock.now
                trustsHolder = try await watchHolder(timeout: options.timeout.map { $0 - periodWait.lockWait })
                periodWait.lockWait += asked.duration(to: clock.now)
                continue
            }
            // Whoever begins the run from now on was alive after this call began.
            if case .due = finding { trustsHolder = true }
            if case .due(let due) = finding, let time = periodWait.pause(lead: due.lead, at: clock.now) {
                options.onPeriodWait(time)
                try await pause(for: time)
                continue
            }

            let asked = clock.now
            let waited = periodWait.lockWait
            let leases: LeaseGroup
            do {
                defer { periodWait.lockWait += asked.duration(to: clock.now) }
                switch try await wait(options, for: { try await acquire(waited) }) {
                case .granted(let granted): leases = granted
                case .obsolete(let run) where trustsHolder: return .done(run, nil)
                case .obsolete: continue
                }
            } catch let error as LockError where error.isConflict {
                guard let time = periodWait.pauseAfterConflict(at: clock.now) else { throw error }
                try await pause(for: time)
                continue
            } catch let error as LockError where error.cause == .paused {
                // The timeout is for other holders, which do the work instead. A pause would only cost the job its run.
                try await lock.service.awaitEndOfPause(of: [lock.name], sleep: pause(for:))
                continue
            }

            // The previous holder may just have run the job, and the wait may have reached the end of a period.
            switch try await look(underOrRelease: leases) {
            case .done(let run):
                return .done(run, leases)
            case .due(let due):
                guard let time = periodWait.pause(lead: due.lead, at: clock.now) else { return .due(due, leases) }
                await leases.release()
                options.onPeriodWait(time)
                try await pause(for: time)
            }
        }
    }

    /// Whether a run that the slot has is the answer to this call.
    private func endsWait(_ run: OnceRun, _ options: WaitOptions) -> Bool {
        !run.isUnderWay || !(options.waitsForEnd || schedule.isNamed)
    }

    /// The job would be skipped or wait for ever, and its enclosing work would pass for its run.
    private func checkNotInsideOwnLock() async throws {
        let outer = lock.service.configuration.enclosingHolds.filter { $0.name == lock.name }
        if HeldLeases.current.blocks(lock) { throw insideOwnLock(of: "this task") }
        // Only the store knows: the hold may be in another store, or have ended while this process goes on.
        guard !outer.isEmpty, let status = try? await store.status(of: lock.name) else { return }
        if status.blocks(lock.mode, through: outer) { throw insideOwnLock(of: "an enclosing dlock") }
    }

    /// The error of a job whose lock is held around it.
    package func insideOwnLock(of holder: String) -> LockError {
        .invalid("the job \"\(lock.name)\" cannot run, since \(holder) holds its lock; take the lock only once")
    }

    /// Waits until the holder of the lock has shown that it lives, and returns `true`, or until it is gone.
    ///
    /// It does not join the queue, which would ask the running job to yield.
    private func watchHolder(timeout: Duration?) async throws -> Bool {
        let (service, clock) = (lock.service, lock.service.clock)
        let start = clock.now
        var check = LifeCheck(leaseTime: leaseTime)
        var polls = PollInterval(.milliseconds(100) ... .seconds(1))
        var watched: OwnerID?
        while true {
            let asked = clock.now
            let status = try await keeper.outages.retrying(lock.name, keeper.outages.requestLimit) { _ in
                try await service.claims(on: lock.name)
            }
            guard let holder = status.holders.first, holder.owner == watched ?? holder.owner else { return false }
            watched = holder.owner
            if check.provesLife(remaining: holder.remaining, asked: asked, answered: clock.now) { return true }
            let waited = start.duration(to: clock.now)
            if let timeout, waited >= timeout {
                let contention = Contention(holders: [holder.holder])
                throw timeout > .zero
                    ? LockError.timedOut(lock.name, after: waited, contention) : LockError.busy(lock.name, contention)
            }
            let interval = polls.next()
            try await pause(for: timeout.map { min(interval, $0 - waited) } ?? interval)
        }
    }

    /// Waits for the locks. Work that runs at most once leaves the queue when another client's run is the answer.
    private func wait(
        _ options: WaitOptions,
        for acquire: @escaping @Sendable () async throws -> LeaseGroup
    ) async throws -> CheckedWait<OnceRun> {
        guard guarantee == .atMostOnce, rerun == nil else { return .granted(try await acquire()) }
        return try await lock.service.wait(for: acquire) {
            guard case .done(let run) = try await lookWithoutLock(), endsWait(run, options) else { return nil }
            return run
        }
    }

    private func look(underOrRelease leases: LeaseGroup) async throws -> Finding {
        do {
            guard let lease = leases[lock.name] else {
                throw LockError.invalid("the job \"\(lock.name)\" needs the lock of that name")
            }
            return try await look(under: lease)
        } catch {
            await leases.release()
            throw error
        }
    }

    /// Sleeps. What ends a wait for the lock ends this one too, apart from the timeout.
    private func pause(for time: Duration) async throws {
        let service = lock.service
        let end = service.clock.now.advanced(by: time)
        // Closing raises the interruption only while bodies run. Otherwise it closes the store at once.
        let sleep: @Sendable () async throws -> Void = {
            await service.keeper.usage.end.wait(until: end, on: service.clock)
            try Task.checkCancellation()
        }
        do {
            if lock.options.cancelsWaitOnShutdown {
                try await service.untilShutdown(sleep)
            } else {
                try await service.keeper.interruption.running(sleep)
            }
        } catch  where !Task.isCancelled && service.keeper.isClosed {
            // Reported below.
        }
        try service.checkOpen()
    }
}
