/// How long each operation retries while the store is away; docs/reference/outages.md has the rules for users.
///
/// An operation retries for as long as its result matters. An acquire retries until its ``WaitLimit``, and a renewal
/// until its lease ends. All other limits are here.
///
/// These operations retry until ``requestLimit``: `dlock renew`, `check`, `release` and `status --inside`, the start of
/// `run --lease`, and `release --force` with `--owner` or `--token`; in Swift, `renew`, `remainingTime`, `attach` and
/// `detach`. A `release --force` that fails for one name still releases the other names.
///
/// These operations have limits of their own:
///
/// - `lease.release()` and the end of `withLock` return after `releaseTimeout`, with `.pending` and a warning. They
///   retry in the background for twice the lease, or until the session ends.
/// - The withdrawal of a failed acquire does the same, but returns after `cleanupTimeout`, with the acquire's error.
/// - The guard of a killed `dlock` retries its release for `--ttl`, or the session timeout. The lock then expires.
/// - The release of a detached lease in Swift retries for `releaseTimeout`, and then throws `unreachable`.
/// - The renewal after a step under a detached lease retries for 2 s after `run --lease`, and for `releaseTimeout`
///   after `withLease`. It then warns, and the lease counts from its last renewal.
/// - Storing a sequence number retries for `connect-wait`, while the lease lasts, and waits up to 2 minutes for each
///   turn behind other writers. `dlock` then exits with 69 or 80, and the command does not run.
///
/// If a lease ends before the store is back, the result depends on what its holder was doing:
///
/// - A renewal: 80 or `lost`, with the last error.
/// - The release at the end of `dlock run` or `dlock lead`: the command's exit code, and a message that the lock may
///   stay locked.
/// - Reading and marking a slot before a job: 69, and the job does not run.
/// - Recording the end of an at-most-once job: the job's result or exit code, and a warning.
/// - Marking the slot after an at-least-once job: 69 or ``OnceMarkError``.
///
/// Closing the service ends all retries. While a body keeps the store open, those of releases and renewals continue.
package struct OutagePolicy: Sendable {
    private let store: any LockStore
    private let facets: (any StoreFacets)?
    private let random: RandomSource

    init(store: any LockStore, facets: (any StoreFacets)?, random: RandomSource) {
        self.store = store
        self.random = random
        self.facets = facets
    }

    // MARK: Limits

    /// How long a request that does not wait for a lock waits for the store's answer.
    package var requestTimeout: Duration { facets?.requestTimeout ?? DefaultStoreLimits.requestTimeout }

    /// The limit of a request about a lock that this process does not hold, so that it does not know the lease's end.
    package var requestLimit: WaitLimit { limit(after: facets?.connectWait ?? DefaultStoreLimits.connectWait) }

    /// The limit that is `time` from now.
    package func limit(after time: Duration) -> WaitLimit { .until(store.clock.now.advanced(by: time)) }

    /// The deadline of a request under a lease, which is of no use once the lease has ended.
    func deadline(under record: LeaseRecord) -> LeaseClock.Instant {
        record.end ?? store.clock.now.advanced(by: record.ttl)
    }

    /// How long the store keeps the lock of a client that has died.
    package func lifetime(ttl: Duration) -> Duration {
        switch store.capabilities.lifetime {
        case .expiring: ttl
        case .session(let timeout): timeout
        case .process: .zero
        }
    }

    /// Until when a process that is about to exit waits for a release: while others would have to wait without it.
    func releaseDeadline(of record: LeaseRecord) -> LeaseClock.Instant {
        switch store.capabilities.lifetime {
        case .expiring: deadline(under: record)
        // A session outlasts its leases: servers that come back give it its whole timeout again.
        case .session(let timeout): store.clock.now.advanced(by: timeout)
        // The exit frees the lock.
        case .process: store.clock.now.advanced(by: .seconds(5))
        }
    }

    /// Until when a release is retried in the background: by then a claim that was granted late has expired, too.
    /// `nil` where claims do not expire.
    func cleanupDeadline(ttl: Duration) -> LeaseClock.Instant? {
        store.capabilities.lifetime.expires ? store.clock.now.advanced(by: ttl * 2) : nil
    }

    // MARK: Retrying

    /// Picks the node of a Redis Cluster that a request about no particular lock waits for. Nothing is sent for it.
    package static let anyName = "dlock"

    /// Whether an error passes by itself. Any other error is a refusal, and is reported without waiting.
    ///
    /// Two refusals are in between, and their stores decide. If Redis refuses writes because of
    /// `min-replicas-to-write`, a new acquire retries only if it has a timeout. The client for Kubernetes retries 401
    /// and 403 for a while.
    func isOutage(_ error: LockError) -> Bool {
        switch error {
        case .unreachable: error.cause != .evicting
        case .storeFailed: facets?.isPartOfFailover(error) ?? false
        default: false
        }
    }

    /// Whether a request that has failed without waiting may succeed if it waits.
    func isWorthWaiting(after error: any Error) -> Bool {
        (error as? LockError).map { $0.isConflict || isOutage($0) || $0.isAboutBusyFile } ?? false
    }

    /// Waits for a connection to the server of a name, as an acquire with this limit does. Sends nothing.
    package func awaitConnection(for name: LockName, _ limit: WaitLimit) async throws {
        guard let facets else { return }
        guard limit == .none else { return try await facets.awaitConnection(for: name, waitLimit: limit) }
        try await outlastingSlowLookup(name) { try await facets.awaitConnection(for: name, waitLimit: .none) }
    }

    /// Sends an idempotent request once, unless a slow DNS lookup keeps it from its server: that is no outage.
    ///
    /// The request then retries for 15 s in all, or for a shorter `connect-wait`. If the user has set `timeout` or
    /// `connect-timeout`, the shorter one is its limit instead. The limits of releases do not grow, so the doctor
    /// reports such a store as unfit.
    func outlastingSlowLookup<Value>(_ name: LockName, _ request: () async throws -> Value) async throws -> Value {
        guard let facets else { return try await request() }
        let start = store.clock.now
        do {
            return try await request()
        } catch let error as LockError where isOutage(error) {
            guard let limit = facets.lookupLimit(ofRequestAt: start) else { throw error }
            return try await retrying(name, .until(limit)) { _ in try await request() }
        }
    }

    /// Sends an idempotent request until the store answers it.
    ///
    /// - Parameters:
    ///   - name: The lock that the request is about.
    ///   - limit: Until when to retry.
    ///   - request: Makes one attempt. Its argument says whether an earlier attempt may have taken effect.
    /// - Returns: The result of the last attempt.
    /// - Throws: The last error; `CancellationError`.
    package func retrying<Value>(
        _ name: LockName,
        _ limit: WaitLimit,
        _ request: (_ mayHaveTakenEffect: Bool) async throws -> Value
    ) async throws -> Value {
        var backoff = Backoff(random: random)
        var (pause, mayHaveTakenEffect) = (Duration.zero, false)
        while true {
            // Apart from the request, so that a failure to connect never counts as an attempt.
            try await awaitConnection(for: name, limit)
            do {
                return try await request(mayHaveTakenEffect)
            } catch let error as LockError where isOutage(error) {
                try Task.checkCancellation()
                let rest = limit.deadline.map { store.clock.now.duration(to: $0) }
                guard limit != .none, rest.map({ $0 > .zero }) ?? true else { throw error }
                if !error.isServerReply { mayHaveTakenEffect = true }
                if pause > .zero { try await store.clock.sleep(for: min(pause, rest ?? pause)) }
                pause = backoff.next()
            }
        }
    }
}

extension LockError {
    /// Whether a server has refused the request with this error, and so has not carried it out.
    var isServerReply: Bool { if case .server = cause { cause != .unconfirmed } else { false } }

    /// Whether the request has certainly changed nothing.
    var isRefusal: Bool { if case .denied = self { true } else { isServerReply } }
}
