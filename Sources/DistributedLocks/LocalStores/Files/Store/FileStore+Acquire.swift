extension FileStore: StoreFacets {
    package var isInterruptible: Bool { true }

    /// How long a waiter tries to queue again after its directory was removed.
    private static let returnTimeout = Duration.seconds(10)

    /// Acquires the claim, or waits for it in the order of arrival; see `LockStore.acquire(_:)`.
    ///
    /// A waiter does not poll. If its entry is lost with removed files, it queues again, at the end.
    ///
    /// - Throws: `LockError` or `CancellationError`.
    public func acquire(_ request: LockRequest) async throws -> Acquisition {
        try Task.checkCancellation()
        try check(request.holder)
        var hasReported = false
        var isRetry = false
        var losses = 0
        while true {
            let session = isRetry ? try await sessionAfterLoss(request) : try session()
            guard let session else { return .unavailable(Contention()) }
            try session.thread.ensureRunning(for: session)
            var ticket: TimerQueue<SessionTimer>.Ticket?
            defer { timers.cancel(ticket) }
            // Only a request that has to wait needs a timer.
            func watchDeadline() {
                guard ticket == nil, let deadline = request.waitLimit.deadline else { return }
                ticket = timers.schedule(.deadline(session, request.claim), at: deadline)
            }
            let answer: RequestAnswer?
            do {
                answer = try await enter(request, session, isRetry: isRetry, beforeWaiting: watchDeadline)
            } catch let error as LockError where losses < 100 && error != .closed(store: label) && session.isLost() {
                // The session's files are being removed at this moment.
                losses += 1
                isRetry = true
                continue
            }
            try session.thread.ensureRunning(for: session)
            switch answer {
            case nil: return .unavailable(Contention())
            case .granted(let held): return .granted(held.grant)
            case .refused(let contention): return .unavailable(contention)
            case .waiting(let slot, let contention):
                if !hasReported, let contention {
                    hasReported = true
                    request.onQueued?(contention)
                }
                watchDeadline()
                if let acquisition = try await wait(in: slot, request, session) { return acquisition }
                isRetry = true
            }
        }
    }

    /// Requests the claim: in this task if this process has no other claim on the name, otherwise together with the
    /// other requests made meanwhile.
    ///
    /// - Returns: `nil` if the file stayed busy until the wait limit.
    private func enter(
        _ request: LockRequest,
        _ session: FileSession,
        isRetry: Bool,
        beforeWaiting: () -> Void
    ) async throws -> RequestAnswer? {
        let name = request.claim.name
        let slot = WaitSlot<HeldClaim>()
        if request.waitLimit != .none, session.registry.uses(name) || session.workQueue.isBusy(with: name) {
            let queued = request.onQueued.map { _ in Latch<Contention?>() }
            let arrival = WorkQueue.Arrival(request: request, isRetry: isRetry, slot: slot, queued: queued)
            // The session has ended; the next attempt makes a new one.
            guard session.submit(arrival) else {
                slot.open(.again)
                return .waiting(slot, nil)
            }
            beforeWaiting()
            guard let queued else { return .waiting(slot, nil) }
            return .waiting(slot, try await request.interruption.value(of: queued))
        }
        do {
            let arrival = WorkQueue.Arrival(request: request, isRetry: isRetry, slot: slot, queued: nil)
            let result = try await section(guardTimeout(of: request, session), unless: request.interruption) {
                () throws(LockError) in
                try session.enter([arrival], of: name)
            }
            guard case .done(let answers) = result else { return nil }
            return try answers.first?.get()
        } catch {
            // If the file has an entry of this claim, the release finds it.
            session.registry.forget(request.claim.owner)
            throw error
        }
    }

    private func guardTimeout(of request: LockRequest, _ session: FileSession) -> GuardTimeout {
        switch request.waitLimit {
        case .none: .limited(.seconds(1), stopped(request.claim.name, session))
        case .until(let deadline): .until(deadline)
        case .unlimited: .unlimited
        }
    }

    /// Waits for a queued claim.
    ///
    /// - Returns: `nil` if the request has to be repeated.
    private func wait(
        in slot: WaitSlot<HeldClaim>,
        _ request: LockRequest,
        _ session: FileSession
    ) async throws -> Acquisition? {
        let start = ContinuousClock.now
        do {
            switch try await request.interruption.value(of: slot) {
            case .granted(let held):
                // The session's thread may have been parked, so that no watch has covered the file.
                if start.duration(to: .now) > Housekeeping.beat {
                    if session.isStranded(held) { return nil }
                    try session.thread.ensureRunning(for: session)
                }
                return .granted(held.grant)
            case .again: return nil
            case .outOfTime(let contention): return .unavailable(contention)
            case .failed(let error): throw error
            }
        } catch {
            session.registry.abandon(request.claim.owner)
            throw error
        }
    }

    /// The session that replaces one without its files, which may go on disappearing for a moment.
    ///
    /// - Returns: `nil` if the wait limit has passed.
    private func sessionAfterLoss(_ request: LockRequest) async throws -> FileSession? {
        let waitLimit = request.waitLimit
        let start = clock.now
        while true {
            try request.interruption.check()
            let failure: LockError
            do throws(LockError) {
                return try session()
            } catch {
                failure = error
            }
            let now = clock.now
            guard case .storeFailed = failure, waitLimit != .none, start.duration(to: now) <= Self.returnTimeout else {
                throw failure
            }
            if case .until(let deadline) = waitLimit, now >= deadline { return nil }
            try await clock.sleep(until: now.advanced(by: .milliseconds(50)))
        }
    }

    private func check(_ holder: Holder) throws(LockError) {
        let limit = capabilities.maximumLabelLength
        for (text, what) in [(holder.label, "label"), (holder.host, "host name")] {
            guard let length = text?.utf8.count, length > limit else { continue }
            throw .invalid("the \(what) of a holder has \(length) bytes; at most \(limit) are allowed")
        }
    }
}
