import Logging
import Synchronization

/// The log messages about leases. Metadata is made only when the log level is enabled.
final class LeaseLog: Sendable {
    let logger: Logger
    private let onFailingRenewal: (@Sendable (String) -> Void)?
    private let outage = Mutex(RenewalOutage())

    init(logger: Logger, onFailingRenewal: (@Sendable (String) -> Void)?) {
        self.logger = logger
        self.onFailingRenewal = onFailingRenewal
    }

    func changed(_ record: LeaseRecord, to state: LeaseState, at now: LeaseClock.Instant) {
        switch state {
        case .held:
            stoppedFailing(record, isRenewed: true)
        case .unconfirmed(let until):
            beganFailing(record, until: until, at: now)
        case .released:
            logger.debug("The lease was released", metadata: metadata(record))
            stoppedFailing(record, isRenewed: false)
        case .lost(let reason):
            lost(record, reason)
            stoppedFailing(record, isRenewed: false)
        }
    }

    private func beganFailing(_ record: LeaseRecord, until expiry: LeaseClock.Instant, at now: LeaseClock.Instant) {
        let error = record.renewalFailure
        let owner = record.owner
        let isNewCause = outage.withLock { $0.add(owner, error, until: expiry, at: now) }
        if isNewCause, let onFailingRenewal {
            let cause = error?.description ?? "the store does not answer"
            let rest = now.duration(to: expiry).shortText
            onFailingRenewal(
                "the renewal of \"\(record.claim.name)\" is failing, and its lease ends in \(rest): \(cause)"
            )
        }
        logger.log(
            level: isNewCause ? .warning : .debug,
            "Renewal of the lease is failing",
            metadata: metadata(record, LockMetadata.remaining, now.duration(to: expiry).shortText).adding(error)
        )
    }

    private func lost(_ record: LeaseRecord, _ reason: LossReason) {
        let error = record.renewalFailure
        let owner = record.owner
        let isRepeated = outage.withLock { $0.addLoss(owner, reason, error) }
        logger.log(
            level: isRepeated ? .debug : .warning,
            "The lease is lost",
            metadata: metadata(record, LockMetadata.reason, reason).adding(error)
        )
    }

    private func stoppedFailing(_ record: LeaseRecord, isRenewed: Bool) {
        let owner = record.owner
        guard let summary = outage.withLock({ $0.remove(owner, isRenewed: isRenewed) }) else { return }
        if summary.lost > 1 {
            logger.warning("Several leases were lost in one outage", metadata: ["lock.count": "\(summary.lost)"])
        }
        guard summary.recovered > 0 else { return }
        var metadata = isRenewed ? metadata(record) : [:]
        metadata["lock.count"] = "\(summary.recovered)"
        logger.info("Renewal of the lease works again", metadata: metadata)
    }

    func abandoned(_ record: LeaseRecord) {
        logger.warning("A lease was dropped without being released; releasing it", metadata: metadata(record))
    }

    func renewalFailed(_ record: LeaseRecord, _ error: LockError) {
        logger.debug("A renewal failed", metadata: metadata(record, "error", error))
    }

    func modeChangeFailed(_ record: LeaseRecord, _ error: LockError) {
        logger.debug("A downgrade failed; retrying", metadata: metadata(record, "error", error))
    }

    func releaseFailed(_ claim: LockClaim, _ error: any Error) {
        logger.debug(
            "A release failed; retrying",
            metadata: LockMetadata.of(claim).merging(["error": "\(error)"]) { $1 }
        )
    }

    func releaseRefused(_ record: LeaseRecord, _ error: LockError) {
        logger.warning("The lock stays held until its bodies have returned", metadata: metadata(record, "error", error))
    }

    func releaseUnconfirmed(_ record: LeaseRecord) {
        logger.warning(
            "The store has not confirmed a release; the lock may stay until its lease ends",
            metadata: metadata(record).adding(record.releaseFailure)
        )
    }

    private func metadata(_ record: LeaseRecord) -> Logger.Metadata {
        var metadata = LockMetadata.of(record.claim)
        metadata[LockMetadata.token] = "\(record.token)"
        return metadata
    }

    private func metadata(_ record: LeaseRecord, _ key: String, _ value: some Sendable) -> Logger.Metadata {
        var metadata = metadata(record)
        metadata[key] = "\(value)"
        return metadata
    }
}

extension Logger.Metadata {
    fileprivate func adding(_ error: LockError?) -> Self {
        error.map { merging(["error": "\($0)"]) { $1 } } ?? self
    }
}
