import DistributedLocks
import NetworkSupport

/// Whether one server may grant locks to this client, as a value without I/O.
///
/// A *check* (mark.lua) tells when the server may last have lost locks. Their holders rely on them for at most the
/// restart grace, so the server *pauses* until that time has passed. The state is *settled* from a check until the
/// connection ends, or until something suggests a new loss.
///
/// The scripts grant nothing for a client that pauses. But other clients can hand it a lock, and a request can be on
/// its way during a loss. So the client also tests each grant with ``trusts(_:)``.
struct GraceMachine: Sendable {
    /// The settings of a server can change, and a proxy can hide a failover.
    static let checkInterval = Duration.seconds(10)
    /// When a waiter asks again while the length of the pause is not known.
    private static let unsettledPause = Duration.seconds(1)
    /// After so many refusals that no check explains, the lock's server is not the one with the mark.
    private static let mostRefusals = 3

    private let grace: Duration
    private let localGrace: Duration
    /// The answer to the last check.
    private(set) var answer: MarkAnswer?
    private(set) var isSettled = false
    /// Whether only this machine can reach the server; `nil` until that is known for the present connection.
    private var isLocal: Bool?
    /// Requests that were sent earlier count for nothing. In a pause, this is its end.
    private var trustedFrom: LeaseClock.Instant
    private var lastCheck: LeaseClock.Instant
    /// When the present series of pauses began; `nil` once a check has found none.
    private var pauseStart: LeaseClock.Instant?
    private var isAnnounced = false
    private var refusals = 0

    init(grace: Duration, localGrace: Duration, at now: LeaseClock.Instant) {
        self.grace = grace
        self.localGrace = localGrace
        trustedFrom = now
        lastCheck = now
    }

    /// Whether the server is settled, and no check has found a pause since it last found none.
    var isClear: Bool { isSettled && pauseStart == nil }

    /// Whether the last check has found a pause that is shorter if the server is local.
    var needsLocality: Bool {
        guard let answer, answer.cause == .new, isLocal == nil else { return false }
        return localGrace < grace && answer.age < grace
    }

    /// A new connection may lead to another server.
    mutating func connected(mayBeLocal: Bool, at now: LeaseClock.Instant) {
        isSettled = false
        isLocal = mayBeLocal ? nil : false
        trustedFrom = max(trustedFrom, now)
    }

    /// The server may have lost locks since the last check, or a check has failed.
    mutating func doubt() { isSettled = false }

    /// A script has granted nothing because of its last argument. Outside a pause, it has seen an eviction.
    mutating func refused(at now: LeaseClock.Instant) {
        guard isSettled, trustedFrom <= now, answer?.canEvict == true else { return }
        isSettled = false
        refusals += 1
    }

    mutating func learnLocality(_ isLocal: Bool) { self.isLocal = isLocal }

    /// Whether a regular check is due; if so, the caller sends it.
    mutating func takeDueCheck(at now: LeaseClock.Instant) -> Bool {
        guard isStale(at: now) else { return false }
        lastCheck = now
        return true
    }

    func isStale(at now: LeaseClock.Instant) -> Bool { lastCheck.advanced(by: Self.checkInterval) <= now }

    /// A check has been answered.
    mutating func checked(_ new: MarkAnswer, at now: LeaseClock.Instant) {
        if isSettled || new.evictions != answer?.evictions { refusals = 0 }
        answer = new
        if refusals >= Self.mostRefusals {
            // Shards behind one address count their own evictions.
            answer?.cause = .eviction
            answer?.age = .zero
        }
        lastCheck = now
        isSettled = !needsLocality
        let length = new.cause == .new && isLocal == true ? localGrace : grace
        let remaining = length - (answer?.age ?? .zero)
        guard remaining > .zero else {
            pauseStart = nil
            trustedFrom = min(trustedFrom, now)
            return
        }
        if pauseStart == nil || trustedFrom.advanced(by: Self.checkInterval) < now {
            pauseStart = now
            isAnnounced = false
        }
        trustedFrom = now.advanced(by: remaining + LeaseTerm(ttl: remaining).driftAllowance)
    }

    /// The last argument of a script that can grant a lock; see grace.lua.
    func condition(at now: LeaseClock.Instant, countsEvictions: Bool) -> String? {
        if now < trustedFrom { return "pause \(now.duration(to: trustedFrom).milliseconds)" }
        guard isSettled else { return "pause \(Self.unsettledPause.milliseconds)" }
        guard countsEvictions, let answer, answer.canEvict else { return nil }
        return "evict \(answer.evictions)"
    }

    /// Whether work may begin under a grant. A client with a shorter grace can hand over a lock that was evicted.
    func trusts(_ grant: ServerGrant) -> Bool {
        isSettled && trustedFrom <= grant.confirmed && (grant.isChecked || answer?.canEvict != true)
    }

    func pause(at now: LeaseClock.Instant) -> GrantPause? {
        guard now < trustedFrom, let answer, let pauseStart else { return nil }
        let remaining = now.duration(to: trustedFrom)
        // Evictions in a burst prolong a pause once. A server that is used as a cache never stops.
        let keepsEvicting = refusals >= Self.mostRefusals || pauseStart.duration(to: trustedFrom) > grace * 5 / 2
        let isEndless = answer.cause == .eviction && keepsEvicting
        let time = isEndless ? "as long as that goes on" : remaining.shortText
        return GrantPause(remaining: remaining, reason: answer.cause.reason(pausingFor: time), isEndless: isEndless)
    }

    /// Whether the present pause has yet to be logged; if so, the caller does that.
    mutating func takeAnnouncement() -> Bool { !exchange(&isAnnounced, with: true) }
}
