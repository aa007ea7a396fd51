import DistributedLocks
import Logging
import NetworkSupport
import Synchronization

/// Asks the server whether claims are still held, and reports their losses.
final class LossChecks: Sendable {
    private let client: PostgresClient
    private let queue: QueueClient
    private let tasks: BackgroundTasks
    private let logger: Logger
    /// The tables at the last grant; see ``Procedure/Installed/tables``.
    private let tables = Mutex<Int64?>(nil)

    init(_ client: PostgresClient, queue: QueueClient, on platform: ClientPlatform) {
        self.client = client
        self.queue = queue
        tasks = platform.tasks
        logger = platform.logger
    }

    func noteGrant() {
        tables.withLock { $0 = client.installed?.tables }
    }

    /// Asks the server about a claim, and raises its signals. Returns why it is lost; `nil` if it is held.
    @discardableResult
    func confirm(_ claim: LockClaim, extendingBy ttl: Duration? = nil) async throws -> LossReason? {
        let request = Request(.renew, claim, for: ttl).seen(in: tables.withLock { $0 })
        let answer = try await client.send(request, lease: ttl, until: client.fixedDeadline)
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

    /// A message says that a claim was released by force. If the check fails, the next renewal finds the loss.
    func wasRevoked(_ owner: OwnerID) {
        guard let record = queue.holder(owner), record.lossReason != .revoked else { return }
        record.markRevoked()
        check(record.claim)
    }

    /// A message says that another client has released a claim.
    func hasEnded(_ owner: OwnerID) {
        if let record = queue.holder(owner) { check(record.claim) }
    }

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
