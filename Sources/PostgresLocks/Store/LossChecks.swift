import DistributedLocks
import Logging
import NetworkSupport
import Synchronization

/// Renews or checks held claims on the server, and tells their holders of a loss or of a waiter.
///
/// Any role can send a notification, so a message about a released claim only triggers a check. A loss is reported only
/// when the server's answer confirms it.
final class LossChecks: Sendable {
    private let client: PostgresClient
    private let queue: QueueClient
    private let tasks: BackgroundTasks
    private let logger: Logger
    /// The tables' mark at the last grant, by which the server tells whether a restore has caused a loss. It is cleared
    /// by the warning about that, so that one restore gives one warning.
    private let tables = Mutex<Int64?>(nil)

    init(_ client: PostgresClient, queue: QueueClient, on platform: ClientPlatform) {
        self.client = client
        self.queue = queue
        tasks = platform.tasks
        logger = platform.logger
    }

    /// Remembers in which tables a lock has just been granted.
    func recordGrant() {
        tables.withLock { $0 = client.tables }
    }

    /// Asks the server whether a claim is held, and extends its lease if `ttl` is given. Raises the holder's signal for
    /// a loss or a waiter.
    ///
    /// - Returns: Why the claim is lost; `nil` if it is held.
    @discardableResult
    func confirm(_ claim: LockClaim, extendingBy ttl: Duration? = nil, awaitsStandbys: Bool = false) async throws
        -> LossReason?
    {
        let request = Request(.renew, claim, for: ttl).seen(in: tables.withLock { $0 })
        let deadline = client.fixedDeadline
        let answer =
            if awaitsStandbys {
                try await client.keep(request, until: deadline)
            } else {
                try await client.send(
                    request,
                    lease: ttl.map(client.configuration.capabilities.reliance),
                    until: deadline
                )
            }
        switch answer {
        case .held: return nil
        case .awaited:
            queue.holder(claim.owner)?.reportWaiter()
            return nil
        case .lost, .replaced:
            if case .replaced = answer, queue.holder(claim.owner)?.lossReason == .removed { warnOfReplacement() }
            return queue.lose(claim.owner)?.lossReason ?? .removed
        default: throw MalformedAnswer()
        }
    }

    /// Handles a message that a claim was released by force. If the check fails, the next renewal finds the loss.
    func wasRevoked(_ owner: OwnerID) {
        guard queue.holder(owner)?.lossReason != .revoked else { return }
        queue.markRevoked(owner)
        if let record = queue.holder(owner) { check(record.claim) }
    }

    /// Handles a message that another client has released a claim.
    func hasEnded(_ owner: OwnerID) {
        if let record = queue.holder(owner) { check(record.claim) }
    }

    /// Checks every held claim, as after a reconnect, when messages may have been lost.
    func checkAll() {
        for record in queue.holders { check(record.claim) }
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
