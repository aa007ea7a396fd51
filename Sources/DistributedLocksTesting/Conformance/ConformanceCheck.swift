import DistributedLocks

/// One promise of `LockStore`, and the check of it.
public struct ConformanceCheck: Sendable, Identifiable, CustomStringConvertible {
    /// The name of the check; stable, and unique among all checks. For example `order.fifo`.
    public let name: String
    /// The promise that is checked, as a sentence.
    public let promise: String
    let requirements: [Requirement]
    let body: @Sendable (Scene) async throws -> Void

    /// A check for stores that have all of `modes`, and meet all of `requirements`.
    init(
        _ name: String,
        _ promise: String,
        if requirements: Requirement...,
        modes: [LockMode.Kind] = [.exclusive],
        body: @escaping @Sendable (Scene) async throws -> Void
    ) {
        self.name = name
        self.promise = promise
        self.requirements = requirements + modes.map(Requirement.mode)
        self.body = body
    }

    /// The ``name``.
    public var id: String { name }

    /// The ``name``.
    public var description: String { name }

    /// Examines a store. Takes at most ``StoreFixture/limit``, even if the store is stuck.
    ///
    /// The claims of the check are removed, and its clients are closed, before this returns, unless the store is stuck.
    ///
    /// An attempt has no result if a slow machine let its lease or a short timeout expire. The next one doubles these
    /// times. A check without a result after five attempts fails.
    ///
    /// - Parameter fixture: The store; not to be used for another check.
    /// - Returns: Whether the check was run at all.
    /// - Throws: ``ConformanceFailure``; any unexpected error of the store becomes one, too.
    public func run(on fixture: StoreFixture) async throws(ConformanceFailure) -> ConformanceOutcome {
        let journal = Journal(check: name)
        // Not a task group: that would wait for work that is stuck.
        let first = Latch<Result<ConformanceOutcome, ConformanceFailure>>()
        let work = Task { first.open(await examine(fixture, journal)) }
        let watchdog = Task {
            guard (try? await fixture.limitClock.sleep(for: fixture.limit)) != nil else { return }
            first.open(.failure(journal.found ?? journal.stuck(after: fixture.limit)))
            work.cancel()
        }
        let result = await withTaskCancellationHandler {
            await first.value(for: first.enter())
        } onCancel: {
            work.cancel()
        }
        watchdog.cancel()
        return try (result ?? .failure(journal.stuck(after: fixture.limit))).get()
    }

    private func examine(
        _ fixture: StoreFixture,
        _ journal: Journal
    ) async -> Result<ConformanceOutcome, ConformanceFailure> {
        var scene: Scene
        do {
            scene = try await Scene(fixture, journal: journal)
        } catch {
            return .failure(journal.failure(promised: "the fixture makes clients", seen: "it threw \(error)"))
        }
        var attempt = await examine(scene)
        while case .tooSlow = attempt, !scene.isLastTry {
            await scene.clearAway()
            do {
                scene = try await Scene(after: scene)
                attempt = await examine(scene)
            } catch {
                attempt = .failure(journal.failure(promised: "the fixture makes clients", seen: "it threw \(error)"))
            }
        }
        let result: Result<ConformanceOutcome, ConformanceFailure> =
            switch attempt {
            case .success(let outcome): .success(outcome)
            case .failure(let failure): .failure(failure)
            case .tooSlow(let cause): .failure(journal.noResult(after: Self.tries, lastError: cause))
            }
        if case .failure(let failure) = result { journal.found = failure }
        await scene.cleanUp()
        return result
    }

    static let tries = 5

    private enum Attempt {
        case success(ConformanceOutcome)
        case failure(ConformanceFailure)
        case tooSlow(any Error)
    }

    private func examine(_ scene: Scene) async -> Attempt {
        for requirement in requirements {
            if let reason = requirement.unmetReason(scene.capabilities) { return .success(.skipped(reason: reason)) }
        }
        do {
            try await body(scene)
            return .success(.passed)
        } catch let slow as TooSlow {
            return .tooSlow(slow.cause)
        } catch let skip as Skip {
            return .success(.skipped(reason: skip.reason))
        } catch let failure as ConformanceFailure {
            return .failure(failure)
        } catch {
            return .failure(scene.journal.failure(promised: scene.journal.step, seen: "an error: \(error)"))
        }
    }
}

/// Thrown by a check whose premises no longer hold, since this process was kept from running for too long.
struct TooSlow: Error {
    let cause: any Error
}

/// Thrown by a check that finds during its run that it does not apply.
struct Skip: Error {
    let reason: String
}
