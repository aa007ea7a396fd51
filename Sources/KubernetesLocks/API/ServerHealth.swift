import DistributedLocks
import NetworkSupport

/// What a client knows of its server, and what each failure means in that light: a value without I/O.
struct ServerHealth: Sendable {
    /// A denial so soon after an outage probably comes from a server that is starting.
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
    /// The last `Retry-After`.
    private var throttle: (since: LeaseClock.Instant, time: Duration, error: LockError)?
    private var lastWarning: LeaseClock.Instant?

    mutating func connected() {
        isConnected = true
        hasBeenConnected = true
    }

    /// The server has served a request other than a watch.
    mutating func answered(_ verb: APIRequest.Verb, sent: LeaseClock.Instant, at now: LeaseClock.Instant) {
        if verb == .get {
            // A client that asks near the end of a stall sees only one slow read. A link that stays slow is no stall.
            let isQuick = sent.duration(to: now) < Self.slowRead
            if wasLastReadQuick, !isQuick { awaitsRecovery = true }
            wasLastReadQuick = isQuick
        }
        if awaitsRecovery { lastRecovery = now }
        awaitsRecovery = false
        lastAnswer = now
    }

    /// A connection could not be opened, or has failed after that.
    mutating func connectionFailed(
        _ cause: ConnectionFailure,
        wasOpen: Bool,
        store: String,
        at now: LeaseClock.Instant
    ) -> APIFailure {
        isConnected = wasOpen
        awaitsRecovery = true
        // Only a proxy denies a connection. Once its login has worked, that is like a 401.
        if cause.kind == .denied, lastAnswer != nil {
            let error = cause.lockError(store: store)
            return mayBeStarting(at: now) ? APIFailure(.outage, error.asOutage) : APIFailure(.unauthorized, error)
        }
        lastOutage = now
        var cause = cause
        // The advice about TLS names options that this URL does not have.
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

    /// The server has answered with an error.
    mutating func refused(_ request: APIRequest, _ refusal: APIRefusal, store: String, at now: LeaseClock.Instant)
        -> APIFailure
    {
        var failure = APIFailure(.final, refusal.error(of: request.verb, store: store))
        failure.mayTakeEffect = refusal.mayTakeEffect
        switch refusal.status {
        case 403 where refusal.isOfQuota:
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

    /// The failure of a request that has waited in the client's queue since `start`.
    func missedTurn(since start: LeaseClock.Instant, store: String) -> APIFailure {
        let reason = "too many requests wait for an answer"
        guard let lastAnswer, lastAnswer > start, !awaitsRecovery else {
            return APIFailure(.outage, .unreachable(store: store, reason: reason))
        }
        let advice = "the server answers, so use fewer locks at a time, longer leases, or a longer timeout="
        return APIFailure(.backlog, .unreachable(store: store, reason: "\(reason); \(advice)"))
    }

    /// The failure of a request that must not be sent yet.
    func throttling(_ priority: ConnectionPool.Priority, at now: LeaseClock.Instant) -> APIFailure? {
        guard let throttle else { return nil }
        // A renewal must not wait past its lease.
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
