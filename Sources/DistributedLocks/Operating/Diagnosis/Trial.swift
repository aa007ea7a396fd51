/// Uses a lock as programs do: other clients contend for it, it is renewed with a second one, and it is handed over.
struct Trial {
    /// A balancer that picks one of two servers at random gives all of them the holder's server once in 1,024 trials.
    static let contenders = 10
    private static let waitLimit = Duration.seconds(30)
    /// A hand-over that takes this much longer than a few requests has waited for a heartbeat.
    private static let slowHandOver = Duration.seconds(1)
    private static let check = Finding.Check.trial
    private static let oneServer =
        "Use an address that leads to one primary or one ensemble only. Check for a load balancer, or a name with several addresses."

    private let checkup: Checkup
    private let name: LockName
    private let other: LockName

    init(_ checkup: Checkup, name: LockName, other: LockName) {
        self.checkup = checkup
        self.name = name
        self.other = other
    }

    func run(_ open: (Int) throws -> any LockStore) async throws -> Finding {
        try await withClient(open(0)) { holder in
            // A store in memory has no other client.
            let isAlone = holder.store is MemoryStore
            let lease = try await holder.lock(name).acquire(timeout: .zero)
            var problem: Finding?
            for number in 1...Self.contenders where problem == nil {
                let isKeptOut = try await isAlone ? keepsOut(holder) : withClient(open(number), keepsOut)
                if !isKeptOut { problem = Self.check.unfit("two claims held one lock at once", remedy: Self.oneServer) }
            }
            if problem == nil { problem = try await renew(lease, holder) }
            if let problem {
                await lease.release()
                return problem
            }
            if isAlone { return try await handOver(lease, from: holder, to: holder) }
            return try await withClient(open(Self.contenders + 1)) { try await handOver(lease, from: holder, to: $0) }
        }
    }

    private func withClient<Value>(_ store: any LockStore, _ body: (LockService) async throws -> Value) async throws
        -> Value
    {
        var configuration = LockConfiguration()
        configuration.logger = checkup.logger
        (configuration.random, configuration.wallClock) = (checkup.random, checkup.wallClock)
        let client = LockService(store, configuration: configuration)
        let result: Result<Value, any Error>
        do { result = .success(try await body(client)) } catch { result = .failure(error) }
        await Task { await client.close() }.value
        return try result.get()
    }

    private func keepsOut(_ client: LockService) async throws -> Bool {
        guard let lease = try await client.lock(name).tryAcquire() else { return true }
        await lease.release()
        return false
    }

    /// Renews two leases in one call, as a process with two locks does. Returns what went wrong.
    private func renew(_ lease: Lease, _ holder: LockService) async throws -> Finding? {
        guard holder.store.capabilities.lifetime.expires else { return nil }
        let second = try await holder.lock(other).acquire(timeout: .zero)
        let requests = [lease, second].map { RenewalRequest(claim: $0.record.claim, ttl: $0.record.ttl) }
        let answers = await holder.store.renew(requests)
        await second.release()
        let found = "two locks cannot be renewed together"
        for answer in answers {
            switch answer {
            case .confirmed: continue
            case .refused(let reason): return Self.check.unfit("\(found): \(reason)", remedy: Self.oneServer)
            case .unknown(let error): return Self.check.unfit("\(found): \(error)", remedy: "Fix what the error names.")
            }
        }
        return nil
    }

    private func handOver(_ first: Lease, from holder: LockService, to waiter: LockService) async throws -> Finding {
        var (lease, time) = try await pass(first, to: waiter)
        // A pause of this machine must not look like a slow store.
        let second = lease
        if time > Self.slowHandOver {
            let back = try await pass(second, to: holder)
            (lease, time) = (back.lease, min(time, back.time))
        }
        await lease.release()
        guard second.fencingToken > first.fencingToken else {
            return Self.check.unfit("the fencing token did not increase", remedy: Self.oneServer)
        }
        let lock = holder.lock(name)
        let cost = try await checkup.medianTime { try await lock.acquire(timeout: Self.waitLimit).release() }
        guard time <= Self.slowHandOver + cost * 4 else {
            return Self.check.warning(
                "a waiter got the lock \(time.fineText) after its release",
                remedy: "The store's messages do not reach waiters. See the other findings, or check for a proxy."
            )
        }
        return Self.check.ok(
            "a lock kept \(Self.contenders) contenders out, and was handed over in \(time.fineText); "
                + "with its release it takes \(cost.fineText)"
        )
    }

    /// Releases a lease once another client waits. Returns that client's lease, and the time since the release.
    private func pass(_ lease: Lease, to client: LockService) async throws -> (lease: Lease, time: Duration) {
        let isQueued = Latch<Void>()
        if client.store.capabilities.ordering != .fifo { isQueued.open(()) }
        async let waiter = Self.wait(for: client.lock(name), opening: isQueued)
        try await isQueued.value()
        let start = checkup.clock.now
        await lease.release()
        return (try await waiter, start.duration(to: checkup.clock.now))
    }

    private static func wait(for lock: DistributedLock, opening isQueued: Latch<Void>) async throws -> Lease {
        defer { isQueued.open(()) }
        return try await lock.acquire(timeout: waitLimit) { _ in isQueued.open(()) }
    }
}
