import DistributedLocks
import NetworkSupport

/// Tracks a client's recent experience with its API server, and classifies each failure by it. A value without I/O.
///
/// The same error can be final or temporary. A refused connection or a 401 at the start probably means a wrong
/// configuration; after a success it means an outage or a failing authenticator. The type also records when an outage
/// has ended, since waiters must then get time for a heartbeat before they are removed.
struct ServerHealth: Sendable {
    /// A denial within this time after an outage probably comes from a server that is starting.
    private static let startTime = Duration.seconds(10)
    private static let slowRead = Duration.seconds(1)

    private(set) var isConnected = false
    private(set) var hasBeenConnected = false
    private(set) var lastOutage: LeaseClock.Instant?
    /// When the server has last served a request other than a watch.
    private(set) var lastAnswer: LeaseClock.Instant?
    /// When the server has first answered after the last outage or stall.
    private(set) var lastRecovery: LeaseClock.Instant?
    private var awaitsRecovery = false
    private var wasLastReadQuick = false
    /// The last `Retry-After`, with the error that came with it.
    private var throttle: (since: LeaseClock.Instant, time: Duration, error: LockError)?
    private var lastWarning: LeaseClock.Instant?

    mutating func connected() {
        isConnected = true
        hasBeenConnected = true
    }

    /// Records that the server has served a request other than a watch.
    mutating func answered(_ verb: APIRequest.Verb, sent: LeaseClock.Instant, at now: LeaseClock.Instant) {
        if verb == .get {
            // A slow read after a quick one counts as a stall: a client that asks near the end of a stall sees no more
            // than that. A link that stays slow is no stall.
            let isQuick = sent.duration(to: now) < Self.slowRead
            if wasLastReadQuick, !isQuick { awaitsRecovery = true }
            wasLastReadQuick = isQuick
        }
        if awaitsRecovery { lastRecovery = now }
        awaitsRecovery = false
        lastAnswer = now
    }

    /// Records and classifies the failure of a connection. `wasOpen` says that it had been established.
    mutating func connectionFailed(
        _ cause: ConnectionFailure,
        wasOpen: Bool,
        store: String,
        at now: LeaseClock.Instant
    ) -> APIFailure {
        isConnected = wasOpen
        awaitsRecovery = true
        // Only a proxy denies a connection. If its login has worked before, the denial is treated like a 401.
        if cause.kind == .denied, lastAnswer != nil {
            let error = cause.lockError(store: store)
            return mayBeStarting(at: now) ? APIFailure(.outage, error.asOutage) : APIFailure(.unauthorized, error)
        }
        lastOutage = now
        var cause = cause
        // The usual advice about TLS names options that a Kubernetes URL does not have, so it is replaced.
        if cause.kind == .unusable,
            cause.reason.split(separator: " ").contains(where: { ["certificate", "TLS"].contains($0) })
        {
            cause.reason = cause.reason.prefix { $0 != ";" } + "; check the cluster's address and certificates"
        }
        var failure = APIFailure(.final, cause.lockError(store: store))
        failure.mayTakeEffect = wasOpen
        if hasBeenConnected, failure.error.isOutage {
            failure.kind = .outage
        } else if cause.kind == .passing {
            failure.kind = .neverConnected
        }
        return failure
    }

    /// Records and classifies a reply with an error status.
    mutating func refused(_ request: APIRequest, _ refusal: APIRefusal, store: String, at now: LeaseClock.Instant)
        -> APIFailure
    {
        var failure = APIFailure(.final, refusal.error(of: request.verb, store: store))
        failure.mayTakeEffect = refusal.mayTakeEffect
        switch refusal.status {
        case 403 where refusal.isQuotaExceeded:
            failure.kind = .quotaExceeded
        case 401 where mayBeStarting(at: now), 403 where mayBeStarting(at: now):
            failure = APIFailure(.outage, failure.error.asOutage)
        case 401 where lastAnswer != nil:
            failure.kind = .unauthorized
        case 403:
            failure.kind = .forbidden(wasAccepted: lastAnswer != nil)
        case _ where failure.error.isOutage:
            if request.verb != .watch { lastOutage = now }
            if let time = refusal.retryAfter { throttle = (now, time, failure.error) }
            failure.kind = .outage
            failure.notBefore = throttling(request.priority, at: now)?.notBefore
        default: break
        }
        if request.verb != .watch, [.outage, .unauthorized].contains(failure.kind) { awaitsRecovery = true }
        return failure
    }

    /// The failure of a request that has waited in vain for its turn in the connection pool since `start`. It is a
    /// backlog if the server has answered other requests meanwhile, and otherwise an outage.
    func missedTurn(since start: LeaseClock.Instant, store: String) -> APIFailure {
        let reason = "too many requests wait for an answer"
        guard let lastAnswer, lastAnswer > start, !awaitsRecovery else {
            return APIFailure(.outage, .unreachable(store: store, reason: reason))
        }
        let advice = "the server answers, so use fewer locks at a time, longer leases, or a longer timeout="
        return APIFailure(.backlog, .unreachable(store: store, reason: "\(reason); \(advice)"))
    }

    /// The failure of a request that must not be sent yet because of `Retry-After`; `nil` if it may be sent.
    func throttling(_ priority: ConnectionPool.Priority, at now: LeaseClock.Instant) -> APIFailure? {
        guard let throttle else { return nil }
        // An urgent request waits at most a second, since a renewal must not wait past its lease.
        let end = throttle.since.advanced(by: priority == .urgent ? min(throttle.time, .seconds(1)) : throttle.time)
        guard now < end else { return nil }
        var failure = APIFailure(.outage, throttle.error)
        failure.notBefore = end
        return failure
    }

    /// Allows one warning a minute.
    mutating func mayWarn(at now: LeaseClock.Instant) -> Bool {
        if let lastWarning, lastWarning.duration(to: now) < .seconds(60) { return false }
        lastWarning = now
        return true
    }

    private func mayBeStarting(at now: LeaseClock.Instant) -> Bool {
        lastOutage.map { $0.duration(to: now) < Self.startTime } ?? false
    }
}
