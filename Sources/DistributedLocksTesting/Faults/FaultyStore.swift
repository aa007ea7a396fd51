public import DistributedLocks
import Synchronization

/// A store behind a bad connection. It passes all calls to another store, except for injected faults.
///
/// ```swift
/// let store = FaultyStore(MemoryStore(clock: clock.leaseClock, lifetime: .expiring(.seconds(1)...(.seconds(60)))))
/// try store.inject(.lostReply, into: .acquire)            // the next acquire
/// try store.keepInjecting(.lostRequest, into: [.renew])   // every renewal, until heal()
/// ```
///
/// A fault that cannot happen to the store behind the connection is refused with
/// `LockError.unsupported(store:feature:)`. For example, a `MemoryStore()` whose leases do not expire gets no renewals,
/// and a test that injects faults into them would pass without a check.
///
/// Several faulty stores on one store are several clients, each with its own connection. The core takes the same paths
/// as with the bare store, including those for the internal abilities of the stores of this package.
public final class FaultyStore: LockStore {
    /// An operation of a store.
    public enum Operation: Hashable, Sendable, CaseIterable {
        /// `LockStore.acquire(_:)`
        case acquire
        /// `LockStore.renew(_:)`
        case renew
        /// `LockStore.release(_:)`
        case release
        /// `LockStore.release(_:after:)`
        case releaseLater
        /// `LockStore.status(of:)`
        case status
        /// `LockStore.list()`
        case list
        /// `LockStore.forceRelease(_:from:)`
        case forceRelease
        /// `LockStore.note(of:)`
        case note
        /// `LockStore.writeNote(_:under:keptFor:)`
        case writeNote
        /// `LockStore.changeMode(of:to:)`
        case changeMode
    }

    struct State {
        var script = FaultScript()
        var isCutOff = false
        var sparesHistories = false
        var signals: [OwnerID: LossSignal] = [:]
        /// The faults of releases that were declined (``PromptRelease/declined``), for the calls that continue them.
        var declinedReleases: [OwnerID: Fault?] = [:]
        var waits: [UInt64: Task<Acquisition, any Error>] = [:]
        var nextWait: UInt64 = 0
    }

    /// The store behind the connection.
    public let base: any LockStore
    let state = Mutex(State())
    let gate = Gate()

    /// Puts a connection without faults in front of `base`.
    public init(_ base: any LockStore) {
        self.base = base
    }

    /// The same as in the store behind the connection.
    public var label: String { base.label }
    /// The same as in the store behind the connection.
    public var clock: LeaseClock { base.clock }
    /// The same as in the store behind the connection.
    public var capabilities: StoreCapabilities { base.capabilities }
    /// The same as in the store behind the connection.
    public var executor: (any TaskExecutor)? { base.executor }

    /// Acquires the claim, or waits for it, unless the call has a fault; see `LockStore.acquire(_:)`.
    public func acquire(_ request: LockRequest) async throws -> Acquisition {
        let acquisition = try await call(.acquire, on: request.claim.name) { try await connected(request) }
        guard case .granted(let grant) = acquisition else { return acquisition }
        return .granted(signalling(grant))
    }

    /// Extends claims, unless the call has a fault; see `LockStore.renew(_:)`.
    public func renew(_ requests: [RenewalRequest]) async -> [Renewal] {
        do {
            return try await call(.renew) { await base.renew(requests) }
        } catch let error as LockError {
            return requests.map { _ in .unknown(error) }
        } catch {
            return requests.map { _ in .unknown(unreachable("the request was cancelled")) }
        }
    }

    /// Releases a claim, unless the call has a fault; see `LockStore.release(_:)`.
    public func release(_ claim: LockClaim) async throws -> ClaimRemoval {
        let fault = state.withLock { state -> Fault? in
            if let drawn = state.declinedReleases.removeValue(forKey: claim.owner) { return drawn }
            return state.fault(for: .release, on: claim.name)
        }
        return try await call(with: fault) {
            let removal = try await base.release(claim)
            state.withLock { $0.signals[claim.owner] = nil }
            return removal
        }
    }

    /// Makes a deferred release, unless the call has a fault; see `LockStore.release(_:after:)`.
    public func release(_ claim: LockClaim, after delay: Duration) async throws -> ClaimRemoval {
        try await call(.releaseLater) {
            let removal = try await base.release(claim, after: delay)
            state.withLock { $0.signals[claim.owner] = nil }
            return removal
        }
    }

    /// Detaches a claim, which takes no call; see `LockStore.detach(_:)`.
    public func detach(_ claim: LockClaim) {
        base.detach(claim)
        state.withLock { _ = $0.signals.removeValue(forKey: claim.owner) }
    }

    /// Attaches a claim, as a renewal whose reply is never lost; see `LockStore.attach(_:token:)`.
    public func attach(_ request: RenewalRequest, token: FencingToken) async throws -> Grant? {
        try await base.attach(request, token: token)
    }

    /// The holders and waiters of `name`, unless the call has a fault; see `LockStore.status(of:)`.
    public func status(of name: LockName) async throws -> LockStatus {
        try await call(.status, on: name) { try await base.status(of: name) }
    }

    /// The same with a signal for the next change, which no fault delays; see `LockStore.status(of:raising:)`.
    public func status(of name: LockName, raising signal: ChangeSignal) async throws -> LockStatus {
        try await call(.status, on: name) { try await base.status(of: name, raising: signal) }
    }

    /// All names in use, unless the call has a fault; see `LockStore.list()`.
    public func list() async throws -> [LockStatus] {
        try await call(.list) { try await base.list() }
    }

    /// Forces the release of the name, unless the call has a fault; see `LockStore.forceRelease(_:from:)`.
    public func forceRelease(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        try await call(.forceRelease) { try await base.forceRelease(name, from: condition) }
    }

    /// The note beside `name`, unless the call has a fault; see `LockStore.note(of:)`.
    public func note(of name: LockName) async throws -> LockNote {
        try await call(.note, on: name) { try await base.note(of: name) }
    }

    /// Replaces the note beside the name of a held claim, unless the call has a fault; see
    /// `LockStore.writeNote(_:under:keptFor:)`.
    public func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool {
        try await call(.writeNote, on: claim.name) { try await base.writeNote(bytes, under: claim, keptFor: time) }
    }

    /// Changes the mode of a held claim, unless the call has a fault; see `LockStore.changeMode(of:to:)`.
    public func changeMode(of claim: LockClaim, to mode: LockMode) async throws -> ModeChange {
        try await call(.changeMode) { try await base.changeMode(of: claim, to: mode) }
    }

    /// Closes the store behind the connection, and resumes all stalled calls.
    public func close() async {
        await base.close()
        gate.open()
    }
}
