// What the core does about a server that may lose data; see `StoreFacets.canLoseData`.

extension LockService {
    /// How often a request that is in no queue checks whether a pause has ended.
    static let pausePollInterval = Duration.seconds(1)

    /// Repeats a request that does not wait for locks until no pause of the store refuses it.
    package func outwaitingPause<Value>(of names: [LockName], _ request: () async throws -> Value) async throws -> Value
    {
        while true {
            do {
                return try await request()
            } catch let error as LockError where error.cause == .paused {
                try await awaitEndOfPause(of: names) { try await clock.sleep(for: $0) }
            }
        }
    }

    /// Waits after a pause has refused a request. It reports no error of the store: the next request does that.
    func awaitEndOfPause(of names: [LockName], sleep: (Duration) async throws -> Void) async throws {
        var hasSlept = false
        for name in names {
            while let pause = try? await facets?.pause(of: name), !pause.isEndless {
                try await sleep(min(pause.remaining, Self.pausePollInterval))
                hasSlept = true
            }
        }
        // In a cluster, the server that pauses may have none of these names.
        if !hasSlept { try await sleep(Self.pausePollInterval) }
    }

    /// Waits for the end of a pause, while attached leases are renewed.
    ///
    /// A snapshot can bring back a lease that has ended. The holder that followed it may work until the pause ends.
    func awaitEndOfPause(under attached: LeaseGroup) async throws {
        guard capabilities.restartGrace != nil, let store = facets else { return }
        let names = attached.leases.map(\.name)
        try await attached.whileHeld { [outages, clock] in
            for name in names {
                while let pause = try await outages.retrying(
                    name,
                    outages.requestLimit,
                    { _ in try await store.pause(of: name) }
                ) {
                    guard !pause.isEndless else { throw pause.error(store: store.label) }
                    try await clock.sleep(for: min(pause.remaining, Self.pausePollInterval))
                }
            }
        }
    }

    /// Throws if the store could not keep a write that follows the work under a lease.
    func checkDurability(of write: DurableWrite, under lease: Lease) async throws {
        guard let store = facets, store.canLoseData else { return }
        try await outages.retrying(lease.name, .until(outages.deadline(under: lease.record))) { _ in
            try await store.checkDurability(of: write, beside: lease.name)
        }
    }

    /// Releases a new lease, and throws, if the store could not keep its minimum hold.
    @inline(never)
    func checkMinimumHold(_ time: Duration, of lease: Lease) async throws {
        do {
            try await checkDurability(of: .deferredRelease(delay: time), under: lease)
        } catch {
            await lease.release()
            throw error
        }
    }
}
