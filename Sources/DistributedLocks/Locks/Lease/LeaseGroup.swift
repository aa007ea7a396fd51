/// The leases of a ``LockGroup``. The group is held as long as all of them are.
///
/// When one lease is lost, the whole group counts as lost. The others stay held until ``release()``, since the work
/// under them may not have stopped yet. The scoped forms stop the work and release the others.
public struct LeaseGroup: Sendable {
    /// The leases, in the order of ``LockGroup/locks``.
    public let leases: [Lease]

    package init(leases: [Lease]) {
        self.leases = leases
    }

    /// The lease of a name, for example for its fencing token; `nil` if the group does not have the name.
    public subscript(name: LockName) -> Lease? { leases.first { $0.name == name } }

    /// The lease of a name, for example for its fencing token; `nil` if the group does not have the name.
    public subscript(name: String) -> Lease? {
        guard let name = try? LockName(name) else { return nil }
        return self[name]
    }

    /// The state of the group: that of its weakest lease.
    public var state: LeaseState {
        leases.reduce(.held) { $0.weaker($1.state) }
    }

    /// When the first lease ends unless it is renewed, on the clock of its store; `nil` if none of them expires.
    public var validUntil: LeaseClock.Instant? { leases.lazy.compactMap { $0.validUntil }.min() }

    /// Throws if a lease has ended. Call it right before a step that must not happen without the locks.
    ///
    /// - Throws: ``LockError/lost(_:_:)``, or ``LockError/released(_:)`` if the caller itself has released the lease.
    public func checkHeld() throws(LockError) {
        for lease in leases { try lease.checkHeld() }
    }

    /// Calls `action` for each lease that is lost; see ``Lease/onLoss(_:)``.
    ///
    /// - Parameter action: Receives the name and the reason of the loss, on any thread: return quickly.
    /// - Returns: The observations, to cancel them; they may be ignored.
    @discardableResult
    public func onLoss(_ action: @escaping @Sendable (LockName, LossReason) -> Void) -> [LossObservation] {
        leases.map { lease in
            let name = lease.name
            return lease.onLoss { action(name, $0) }
        }
    }

    /// Calls `action` at least once for each lease that is lost, on any thread. It is cheaper than ``onLoss(_:)``, and
    /// cannot be cancelled.
    package func notifyOfLoss(_ action: @escaping @Sendable () -> Void) {
        let observer: @Sendable (LeaseState) -> Void = { state in
            if state.lossReason != nil { action() }
        }
        for lease in leases {
            let now = lease.keeper.clock.now
            lease.record.observe(at: now, observer)
            lease.entry?.record.observe(at: now, observer)
        }
    }

    /// Releases the locks, in reverse order. Only the first call releases; every call waits for the results.
    ///
    /// A cancellation of the calling task does not stop the releases. The call returns within
    /// ``LockConfiguration/releaseTimeout``. While a body runs under the leases, see ``Lease/release()``.
    ///
    /// - Returns: The results, in the order of ``leases``.
    @discardableResult
    public func release() async -> [Lease.ReleaseResult] {
        if leases.count == 1 { return [await leases[0].release()] }
        return await releaseSeveral()
    }

    /// Not inlined: its async frame is too large for glibc's thread cache, and a single lease does not need it.
    @inline(never)
    private func releaseSeveral() async -> [Lease.ReleaseResult] {
        // All releases are sent before the first answer is awaited.
        for lease in leases.dropFirst().reversed() { lease.beginRelease() }
        var results: [Lease.ReleaseResult] = []
        for lease in leases { results.append(await lease.release()) }
        return results
    }
}

extension LeaseState {
    /// The state of two leases that are relied on together.
    func weaker(_ other: LeaseState) -> LeaseState {
        switch (self, other) {
        case (.lost, _): self
        case (_, .lost): other
        case (.released, _), (_, .released): .released
        case (.unconfirmed(let end), .unconfirmed(let otherEnd)): .unconfirmed(until: min(end, otherEnd))
        case (.unconfirmed, _): self
        case (_, .unconfirmed): other
        case (.held, .held): .held
        }
    }
}
