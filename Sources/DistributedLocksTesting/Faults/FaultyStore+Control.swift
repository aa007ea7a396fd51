public import DistributedLocks
import Synchronization

extension FaultyStore {
    /// Injects faults into the next calls of `operation`, one for each fault; a `nil` lets one call through.
    ///
    /// Calls without a fault of their own get the faults of ``keepInjecting(_:into:)`` and ``injectAtRandom(_:seed:)``.
    ///
    /// - Throws: `LockError.unsupported(store:feature:)` if the core never calls `operation` on the store behind the
    ///   connection.
    public func inject(_ faults: Fault?..., into operation: Operation) throws(LockError) {
        try check(operation)
        state.withLock { $0.script.append(faults, for: operation) }
    }

    /// Injects a fault into every call of these operations, until ``heal()``.
    ///
    /// - Throws: `LockError.unsupported(store:feature:)` if the core never calls one of `operations` on the store
    ///   behind the connection.
    public func keepInjecting(_ fault: Fault, into operations: Set<Operation>) throws(LockError) {
        for operation in operations { try check(operation) }
        state.withLock { $0.script.setLasting(fault, for: operations) }
    }

    /// Injects faults at random, until ``heal()``. The same calls in the same order get the same faults for the same
    /// seed.
    public func injectAtRandom(_ rates: FaultRates, seed: UInt64) {
        state.withLock { $0.script.setRandom(rates, seed: seed) }
    }

    /// Ends the injection of faults. Calls that are delayed or stalled already stay so; see ``resume()`` and
    /// ``reconnect()``.
    public func heal() {
        state.withLock { $0.script.clear() }
    }

    /// Resumes all stalled calls.
    public func resume() {
        gate.open()
    }

    /// How many calls are stalled now.
    public var stalledCount: Int { gate.count }

    /// Cuts the connection, as if the process had crashed: its requests no longer reach the store, and its waits end
    /// with `LockError.unreachable(store:reason:)`. Its held claims and its places in queues stay in the store.
    public func cutOff() {
        let waits = state.withLock { state in
            state.isCutOff = true
            return Array(state.waits.values)
        }
        for wait in waits { wait.cancel() }
        gate.open()
    }

    /// Restores the connection after ``cutOff()``.
    public func reconnect() {
        state.withLock { $0.isCutOff = false }
    }

    /// Raises the loss signal of a claim that was granted through this connection. The store behind it does not know of
    /// that.
    ///
    /// - Throws: `LockError.unsupported(store:feature:)` if the store behind the connection never reports losses, and
    ///   `LockError.invalid(_:)` if the claim is not held through this connection.
    public func raiseLoss(_ reason: LossReason, of claim: LockClaim) throws(LockError) {
        try signal(of: claim, isOver: false).raise(reason)
    }

    /// Takes away a claim that was granted through this connection, in the store and with its loss signal.
    ///
    /// - Throws: As ``raiseLoss(_:of:)``; the errors of the store behind the connection.
    public func lose(_ claim: LockClaim, reason: LossReason = .removed) async throws {
        let signal = try signal(of: claim, isOver: true)
        _ = try await base.release(claim)
        signal.raise(reason)
    }

    private func signal(of claim: LockClaim, isOver: Bool) throws(LockError) -> LossSignal {
        guard capabilities.signalsLoss else {
            throw .unsupported(store: label, feature: "reporting the loss of a lock")
        }
        let signal = state.withLock { state in
            isOver ? state.signals.removeValue(forKey: claim.owner) : state.signals[claim.owner]
        }
        guard let signal else {
            throw .invalid("\"\(claim.name)\" is not held through this connection by \(claim.owner)")
        }
        return signal
    }

    /// Refuses a fault without an effect: the core never calls the operation on this store.
    private func check(_ operation: Operation) throws(LockError) {
        let missing: String? =
            switch operation {
            case .renew: capabilities.lifetime == .process ? "leases that are renewed" : nil
            case .releaseLater: capabilities.releasesLater ? nil : "deferred release"
            case .list: capabilities.listsNames ? nil : "listing names"
            case .forceRelease: capabilities.forcesRelease ? nil : "forced release"
            case .note, .writeNote: capabilities.keepsNotes ? nil : "notes"
            case .changeMode: capabilities.changesModes ? nil : "upgrading or downgrading a lock"
            case .acquire, .release, .status: nil
            }
        if let missing { throw .unsupported(store: label, feature: missing) }
    }

    /// How often `operation` has been called.
    public func callCount(of operation: Operation) -> Int {
        state.withLock { $0.script.calls[operation] ?? 0 }
    }
}
