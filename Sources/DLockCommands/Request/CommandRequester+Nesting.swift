import DistributedLocks

// Ends the waits without a timeout that an enclosing `dlock` would make endless.

extension CommandRequester {
    /// A wait, which calls its argument with each lock for which it queues.
    typealias Wait = @Sendable (@escaping @Sendable (LockName) -> Void) async throws -> LeaseGroup

    /// A background job gets the lock when its enclosing `dlock` ends. So only a long wait fails.
    private static let ownLockLimit = Duration.seconds(10)

    /// Runs a wait that has no timeout.
    ///
    /// - Throws: ``NestingError``, or the error of `wait`.
    func endingEndlessWait(_ wait: @escaping Wait) async throws -> LeaseGroup {
        let awaiting = await AwaitingHolds(clock: clock).owners(among: nesting.outerHolds)
        do {
            return try await OuterHold.$awaitingOwners.withValue(awaiting) { try await endingWaitForOwnLock(wait) }
        } catch let error as LockError {
            guard case .busy(let name, let contention) = error, let deadlock = contention.deadlock else { throw error }
            throw NestingError.deadlock(nesting.text(of: deadlock, waitingFor: name))
        }
    }

    private func endingWaitForOwnLock(_ wait: @escaping Wait) async throws -> LeaseGroup {
        let check = OwnLockCheck()
        defer { check.replaceTimer(with: nil) }
        let waiting = Task.begun(on: nil) {
            try await wait { name in
                let timer = Task {
                    // More than once, since the store may not answer.
                    repeat {
                        try await clock.sleep(for: Self.ownLockLimit)
                    } while await !nesting.parentBlocks(request, on: name, in: service)
                    check.fail(for: name)
                }
                check.replaceTimer(with: timer)
            }
        }
        check.onFailure { waiting.cancel() }
        do {
            return try await waiting.resultPassingCancellation.get()
        } catch is CancellationError {
            guard let name = check.blockedName, !Task.isCancelled else { throw CancellationError() }
            throw NestingError.ownLock(name)
        }
    }
}
