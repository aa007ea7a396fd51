/// Gives claims back, and repeats that until the store has confirmed it or can no longer hold the claim.
struct ClaimReturn: Sendable {
    let store: any LockStore
    let outages: OutagePolicy
    let random: RandomSource
    let log: LeaseLog
    let tasks: BackgroundTasks

    /// The number of attempts at a store that denies access: the store may hold the claim, but further requests do not
    /// help.
    private static let deniedAttempts = 3
    private static let firstPause = Duration.milliseconds(50)
    private static let longestPause = Duration.seconds(5)

    /// Gives `claim` back, whether it is held, queued, or not in the store.
    ///
    /// - Parameters:
    ///   - claim: The claim that may still be in the store.
    ///   - ttl: The time to live of the claim; see ``OutagePolicy/cleanupDeadline(ttl:)``.
    ///   - keptUntil: The instant until which the store shall keep a held claim; `nil` to give it back at once.
    ///   - leaseEnd: The end of the lease of a held claim, after which the store may have granted the name to another
    ///     client.
    ///   - failure: The error of the first attempt, if that has been made.
    ///   - onFailure: Gets the error of each attempt.
    /// - Returns: ``Lease/ReleaseResult/deferred`` if the store has promised to keep the claim until `keptUntil`;
    ///   ``Lease/ReleaseResult/pending`` if the attempts ended without a confirmation.
    func run(
        _ claim: LockClaim,
        ttl: Duration,
        keptUntil: LeaseClock.Instant? = nil,
        leaseEnd: LeaseClock.Instant? = nil,
        after failure: (any Error)? = nil,
        onFailure: (LockError) -> Void = { _ in }
    ) async -> Lease.ReleaseResult {
        let deadline = outages.cleanupDeadline(ttl: ttl)
        var attempts = 0
        while true {
            attempts += 1
            let rest = keptUntil.map { store.clock.now.duration(to: $0) } ?? .zero
            do {
                if attempts == 1, let failure { throw failure }
                let isKept = rest > .zero
                let outcome = try await isKept ? store.release(claim, after: rest) : store.release(claim)
                if isKept, outcome == .removed { return .deferred }
                // An earlier attempt whose outcome is not known may have removed the claim.
                return attempts > 1 ? .released : result(of: outcome, leaseEnd: leaseEnd)
            } catch {
                onFailure(error as? LockError ?? .unreachable(store: store.label, reason: "\(error)"))
                if let result = finalResult(error, attempts: attempts) { return result }
                log.releaseFailed(claim, error)
            }
            if let deadline, store.clock.now >= deadline { return .pending }
            // A claim to be kept is not renewed meanwhile: the request must reach the store well before the lease ends.
            let longest = rest > .zero ? min(Self.longestPause, max(Self.firstPause, ttl / 10)) : Self.longestPause
            let pause = min(longest, Self.firstPause * (1 << min(attempts - 1, 7)))
            let jittered = pause / 2 + random.jitter(upTo: pause / 2)
            guard await tasks.pause(for: jittered, on: store.clock) else { return .pending }
        }
    }

    /// What the store's answer to the first attempt means.
    func result(of removal: ClaimRemoval, leaseEnd: LeaseClock.Instant?) -> Lease.ReleaseResult {
        if removal == .removed { return .released }
        let hasExpired = leaseEnd.map { $0 <= store.clock.now } ?? false
        return .alreadyLost(hasExpired ? .expired : .removed)
    }

    /// The result for an error that a further attempt cannot change; `nil` for an error that may pass.
    private func finalResult(_ error: any Error, attempts: Int) -> Lease.ReleaseResult? {
        switch error {
        case LockError.closed: .alreadyLost(.closed)
        case LockError.invalid, LockError.unsupported: .pending
        case LockError.denied: attempts >= Self.deniedAttempts ? .pending : nil
        default: nil
        }
    }
}
