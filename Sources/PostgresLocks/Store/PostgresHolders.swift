import DistributedLocks
import Logging
import NetworkSupport
import Synchronization

/// The held claims of one store, and their losses.
///
/// A pending claim is one whose acquire has failed without reaching the server. It needs no withdrawal.
final class PostgresHolders: Sendable {
    private let client: PostgresClient
    private let tasks: BackgroundTasks
    private let logger: Logger
    /// The tables at the last grant; see ``Procedure/Installed/tables``.
    private let tables = Mutex<Int64?>(nil)
    /// Each holder has the reason that its loss would have.
    private let table = Mutex(ClaimTable<Void, Never, LossReason>())

    init(_ client: PostgresClient, on platform: ClientPlatform) {
        (self.client, tasks, logger) = (client, platform.tasks, platform.logger)
    }

    var isEmpty: Bool { table.withLock { $0.all.isEmpty } }

    func add(_ claim: LockClaim) throws(LockError) -> HolderSignals {
        let signals = HolderSignals(noticingWaiters: true)
        tables.withLock { $0 = client.installed?.tables }
        guard table.withLock({ $0.enter(claim, at: (), .held(.removed, signals)) }) else {
            throw .closed(store: client.configuration.label)
        }
        return signals
    }

    func attach(_ request: RenewalRequest) throws(LockError) -> HolderSignals {
        guard let signals = table.withLock({ $0.attach(request, at: (), .removed) }) else {
            throw .closed(store: client.configuration.label)
        }
        return signals
    }

    func detach(_ owner: OwnerID) { table.withLock { if $0.detach(owner) { $0[owner] = nil } } }

    func acquireFailed(_ claim: LockClaim, isUntouched: Bool) {
        table.withLock { $0.acquireFailed(claim, at: (), isUntouched: isUntouched) }
    }

    func remove(_ owner: OwnerID) -> ClaimTable<Void, Never, LossReason>.Entry? { table.withLock { $0.remove(owner) } }

    /// Asks the server about a claim, and raises its signals. Returns why it is lost; `nil` if it is held.
    @discardableResult
    func confirm(_ claim: LockClaim, extendingBy ttl: Duration? = nil) async throws -> LossReason? {
        let request = Request(.renew, claim, for: ttl).seen(in: tables.withLock { $0 })
        let answer = try await client.send(request, lease: ttl).answer
        switch answer {
        case .held: return nil
        case .awaited:
            table.withLock { $0[claim.owner]?.signals }?.contention?.raise()
            return nil
        case .lost, .replaced:
            guard case .held(let reason, let signals) = table.withLock({ $0.remove(claim.owner) })?.state else {
                return .removed
            }
            if case .replaced = answer, reason == .removed { warnOfReplacement() }
            signals.loss.raise(reason)
            return reason
        default: throw MalformedAnswer()
        }
    }

    /// A message says that a claim was released by force. If the check fails, the next renewal finds the loss.
    func wasRevoked(_ owner: OwnerID) {
        let claim = table.withLock { table -> LockClaim? in
            guard table[owner]?.hold == .removed else { return nil }
            table[owner]?.hold = .revoked
            return table[owner]?.claim
        }
        if let claim { check(claim) }
    }

    /// A message says that another client has released a claim.
    func hasEnded(_ owner: OwnerID) {
        if let entry = table.withLock({ $0[owner] }), entry.hold != nil { check(entry.claim) }
    }

    func checkAll() {
        for entry in table.withLock({ $0.inOrder }) where entry.hold != nil { check(entry.claim) }
    }

    /// Reports the loss to all holders, and returns the claims to release.
    func close() -> [LockClaim] {
        let ended = table.withLock { $0.close() }
        ended.announce(.closed) { _ in }
        return ended.toRelease
    }

    private func warnOfReplacement() {
        guard tables.withLock({ $0.take() }) != nil else { return }
        let name = client.configuration.schema
        logger.warning(
            "the schema \(name) was replaced or emptied, as by a restore; leave it out of dumps: pg_dump --exclude-schema=\(name)"
        )
    }

    private func check(_ claim: LockClaim) { tasks.start { _ = try? await self.confirm(claim) } }
}
