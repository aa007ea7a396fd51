import DistributedLocks

extension Scene {
    /// A claim with an owner of its own.
    func claim(_ mode: LockMode = .exclusive, of name: LockName? = nil) -> LockClaim {
        LockClaim(name: name ?? self.name, mode: mode, owner: OwnerID(from: .system))
    }

    /// The holder for `claim`; its label identifies the claim.
    func holder(of claim: LockClaim) -> Holder {
        var holder = Holder.currentProcess
        holder.label = "conformance \(claim.owner)"
        holder.waitingSince = WallClock.system.now
        return holder
    }

    func request(
        _ claim: LockClaim,
        waitLimit: WaitLimit = .unlimited,
        ttl: Duration? = nil,
        onQueued: (@Sendable (Contention) -> Void)? = nil
    ) -> LockRequest {
        LockRequest(
            claim: claim,
            holder: holder(of: claim),
            ttl: ttl ?? longTTL,
            waitLimit: waitLimit,
            onQueued: onQueued
        )
    }

    /// Sends a request in a task of its own.
    func begin(
        _ claim: LockClaim,
        on client: Int = 0,
        waitLimit: WaitLimit = .unlimited,
        ttl: Duration? = nil,
        onQueued: (@Sendable (Contention) -> Void)? = nil,
        onEnd: @escaping @Sendable (Result<Acquisition, any Error>) -> Void = { _ in }
    ) -> PendingAcquire {
        let request = request(claim, waitLimit: waitLimit, ttl: ttl, onQueued: onQueued)
        let attempt = PendingAcquire(request, on: self.client(client), onEnd: onEnd)
        remember(attempt)
        return attempt
    }

    /// Takes a free name.
    @discardableResult
    func take(_ claim: LockClaim, on client: Int = 0, ttl: Duration? = nil) async throws -> Grant {
        try await granted(begin(claim, on: client, ttl: ttl), "a claim that no holder is in the way of is granted")
    }

    /// Takes the name of the check, which is free, with a new claim.
    func hold(_ mode: LockMode = .exclusive, on client: Int = 0) async throws -> LockClaim {
        try await take(claim(mode), on: client).claim
    }

    /// Takes the name with so many new claims, of the clients in turn.
    func hold(_ count: Int, _ mode: LockMode) async throws -> [LockClaim] {
        var claims: [LockClaim] = []
        for client in 0..<count { claims.append(try await hold(mode, on: client)) }
        return claims
    }

    /// Sends a request that does not wait.
    func attempt(_ claim: LockClaim, on client: Int = 0) async -> Result<Acquisition, any Error> {
        journal.step = "a request that does not wait is answered at once"
        return await begin(claim, on: client, waitLimit: .none).end()
    }

    /// Takes a name that must be free, with a request that does not wait.
    @discardableResult
    func takeAtOnce(_ claim: LockClaim, on client: Int = 0, _ promise: String) async throws -> Grant {
        let result = await attempt(claim, on: client)
        guard let grant = result.grant else { throw failure(promise, seen: result.summary) }
        return grant
    }

    /// Requests a name that is not free, and waits until the store has queued the request.
    func queue(
        _ claim: LockClaim,
        on client: Int = 0,
        waitLimit: WaitLimit = .unlimited,
        ttl: Duration? = nil,
        onEnd: @escaping @Sendable (Result<Acquisition, any Error>) -> Void = { _ in }
    ) async throws -> PendingAcquire {
        let attempt = begin(claim, on: client, waitLimit: waitLimit, ttl: ttl, onEnd: onEnd)
        if capabilities.ordering == .fifo {
            try await eventually("a request that has to wait shows up among the waiters") {
                let status = try await self.client(client).status(of: claim.name)
                return attempt.result != nil || status.waiters.contains { $0.owner == claim.owner }
            }
        } else {
            try await observe()
        }
        try expectWaiting(attempt)
        return attempt
    }

    /// Queues so many new claims, of the clients in turn.
    func queue(_ count: Int, _ mode: LockMode, from first: Int = 0) async throws -> [PendingAcquire] {
        var waiters: [PendingAcquire] = []
        for client in first..<first + count { waiters.append(try await queue(claim(mode), on: client)) }
        return waiters
    }

    /// Waits for the grant of an attempt.
    @discardableResult
    func granted(_ attempt: PendingAcquire, _ promise: String) async throws -> Grant {
        journal.step = promise
        let result = await attempt.end()
        guard let grant = result.grant else { throw failure(promise, seen: result.summary) }
        try expect(grant.claim, is: attempt.claim, "a grant has the claim of the request")
        return grant
    }

    func release(_ claim: LockClaim, on client: Int = 0) async throws {
        journal.step = "a release is answered"
        let outcome = try await self.client(client).release(claim)
        try expect(outcome, is: .removed, "the release of a held or queued claim reports that")
    }

    /// Releases the claim of an attempt, as the core does: again, if the connection ended before the answer.
    func withdraw(_ attempt: PendingAcquire) async throws {
        try await eventually("a release is answered") {
            do {
                _ = try await attempt.client.release(attempt.claim)
                return true
            } catch LockError.unreachable {
                return false
            }
        }
    }

    /// Cancels a wait, and releases its claim.
    func giveUp(_ attempt: PendingAcquire) async throws {
        try await cancel(attempt)
        try await withdraw(attempt)
    }

    func renew(_ claim: LockClaim, on client: Int = 0, ttl: Duration) async -> [Renewal] {
        journal.step = "renewals are answered"
        return await self.client(client).renew([RenewalRequest(claim: claim, ttl: ttl)])
    }

    func status(_ client: Int = 0, of name: LockName? = nil) async throws -> LockStatus {
        journal.step = "the status of a name can be read"
        return try await self.client(client).status(of: name ?? self.name)
    }
}

extension Scene {
    func expectWaiting(
        _ attempts: PendingAcquire...,
        promise: String = "a request that cannot be granted yet waits"
    ) throws {
        for attempt in attempts {
            if let result = attempt.result { throw failure(promise, seen: result.summary) }
        }
    }

    /// A request that does not wait must be refused.
    func expectRefused(_ claim: LockClaim, on client: Int = 0, _ promise: String) async throws {
        let result = await attempt(claim, on: client)
        try expect(result.contention != nil, promise, seen: result.summary)
    }

    /// The name must have neither holders nor waiters.
    func expectIdle(_ promise: String, on client: Int = 0, of name: LockName? = nil) async throws {
        let status = try await status(client, of: name)
        try expect(status.isIdle, promise, seen: status.summary)
    }

    /// Cancels a wait, which must end at once.
    func cancel(_ attempt: PendingAcquire) async throws {
        attempt.cancel()
        let promise = "a wait ends at once, with CancellationError, when its task is cancelled"
        journal.step = promise
        let result = await attempt.end()
        try expect(result.isCancellation, promise, seen: result.summary)
    }

    /// The call of a store, which lacks the ability, must be refused.
    func expectUnsupported<Value>(_ call: String, _ body: (any LockStore) async throws -> Value) async throws {
        do {
            _ = try await body(client(0))
        } catch LockError.unsupported {
            return
        }
        throw failure("\(call) throws LockError.unsupported", seen: "it returned")
    }

    /// Exactly these claims are held, eventually and for a while.
    func expectHolders(_ claims: [LockClaim], _ promise: String) async throws {
        let wanted = Set(claims.map(\.owner))
        func owners() async throws -> Set<OwnerID?> {
            Set(try await client(0).status(of: name).holders.map(\.owner))
        }
        try await eventually(promise) { try await owners().count >= wanted.count }
        try await observe()
        let seen = try await owners()
        try expect(
            seen == wanted,
            promise,
            seen: "\(seen.count) holders, \(seen.subtracting(wanted).count) of them unexpected"
        )
    }
}

extension LockStatus {
    /// The numbers of holders and waiters, in words.
    var summary: String { "\(holders.count) holders and \(waiters.count) waiters" }
}
