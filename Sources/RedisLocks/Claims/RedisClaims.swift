import DistributedLocks
import NetworkSupport
import Synchronization

/// The claims of one client: passes messages on to its waiters, and notices the losses of its holders.
///
/// A pending claim is one whose acquire has failed, and of which the server certainly has nothing: no request for it
/// has left, or the server refused each one. Such a claim needs no withdrawal.
final class RedisClaims: Sendable {
    typealias Table = ClaimTable<LockKeys, Never, Holding>

    struct State {
        var table = Table()
        var checks = HolderChecks()
    }

    let calls: ScriptCalls
    let waiters: QueueClient
    let timers: Timers
    let tasks: BackgroundTasks
    let state = Mutex(State())
    /// Whether the server reports changes at all.
    let tracks = Atomic<Bool>(false)
    /// See ``ServerProfile/reportsAfterReply``.
    let reportsAfterReply = Atomic<Bool>(false)

    /// How many claims one request names at the most.
    static let batch = 100

    /// Makes an empty set.
    init(calls: ScriptCalls, waiters: QueueClient, timers: Timers, tasks: BackgroundTasks) {
        self.calls = calls
        self.waiters = waiters
        self.timers = timers
        self.tasks = tasks
    }

    /// An acquire has failed. With `isUntouched` none of its requests was carried out.
    func acquireFailed(_ claim: LockClaim, _ keys: LockKeys, isUntouched: Bool) {
        state.withLock { $0.table.acquireFailed(claim, at: keys, isUntouched: isUntouched) }
    }

    /// Takes a claim out, in whatever state; a wait ends with a cancellation.
    ///
    /// - Returns: Whether the server may have the claim, and its entry.
    func remove(_ owner: OwnerID) -> (mayBeStored: Bool, entry: Table.Entry?) {
        let entry = state.withLock { remove(owner, &$0) }
        return (waiters.endWait(of: owner, with: .withdrawn) || entry == nil || entry?.hold != nil, entry)
    }

    func remove(_ owner: OwnerID, _ state: inout State) -> Table.Entry? {
        guard let entry = state.table.remove(owner) else { return nil }
        state.checks.stopWatching(entry.place.lock, for: owner)
        return entry
    }

    /// The server of some slots says that a waiter has been granted the lock.
    ///
    /// It is believed if it has the waiter's slot, and knows the nonce that the waiter has there. A waiter that has
    /// come from another node of a cluster still has the nonce of that node, and has to ask.
    func granted(_ owner: OwnerID, _ token: FencingToken, nonce: UInt64, by slots: RouterEvents.Slots) {
        waiters.granted(owner, token) { waiter in
            let slot = calls.slot(of: waiter.claim.name)
            guard let target = calls.router.target(for: slot) else { return .ignored }
            if slots(slot), waiter.claimant.nonce ^ target.salt == nonce { return .believed }
            return target.node == nil ? .ignored : .doubted
        }
    }

    /// A key has changed that a waiter may wait for.
    func awaitedKeyChanged(_ key: KeyBytes) {
        let prefix = calls.configuration.keyPrefix.utf8
        guard waiters.hasWaiters, key.bytes.starts(with: prefix),
            let name = try? LockName(bytes: key.bytes.dropFirst(prefix.count))
        else { return }
        waiters.lockChanged(name)
    }

    /// Every key in some slots may have changed: the connection is new, the server is another one, or has been emptied.
    func everythingChanged(in slots: RouterEvents.Slots) {
        scheduleCheck { $0.table.inOrder.filter { $0.hold != nil && slots($0.place.slot) }.map(\.claim.owner) }
        waiters.confirmWaiters { slots(calls.slot(of: $0)) }
    }

    /// Reports the loss to all holders, and returns the claims to release.
    func close() -> [LockClaim] {
        let ended = state.withLock { state in
            state.checks = HolderChecks()
            return state.table.close()
        }
        ended.announce(.closed) { _ in }
        return ended.toRelease
    }
}
