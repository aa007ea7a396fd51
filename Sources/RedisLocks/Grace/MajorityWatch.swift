import DistributedLocks
import NetworkSupport
import Synchronization

/// Asks the sentinels, or the primaries of a cluster, which servers are primaries.
protocol MajorityPolling: AnyObject, Sendable {
    /// When the last poll was sent in which a majority has named a server as a primary.
    func lastMajority(for server: ServerName) -> LeaseClock.Instant?

    /// When this client has learned that a server has replaced another primary; `nil` if it has not.
    func takeover(by server: ServerName) -> LeaseClock.Instant?

    /// Polls about the primary of a slot, within a limited time.
    func poll(about slot: Int) async
}

/// Keeps a primary that is cut off from keeping holders alive.
///
/// Such a primary goes on renewing leases while another one takes over. So a holder also stops one restart grace after
/// it has sent the last poll in which a majority named its primary. Two majorities share a member, which has answered
/// that poll before it named the new primary. So the holder's grace begins before the new primary's pause.
///
/// The pause does not stop a holder that keeps its lock at the new primary, while its lease expires at the former one.
/// So a grant needs a poll that is at most ``freshness`` old, and a holder moves only with more than that left of its
/// lease. The former primary then frees the lock too late for any client to use it.
final class MajorityWatch: Sendable {
    private let polling: any MajorityPolling
    private let grace: Duration
    private let freshness: Duration
    private let platform: ClientPlatform
    private let state = Mutex<(running: Latch<Void>?, nextStart: LeaseClock.Instant?)>((nil, nil))

    private var clock: LeaseClock { platform.clock }

    init(_ polling: any MajorityPolling, grace: Duration, on platform: ClientPlatform) {
        self.polling = polling
        self.grace = grace
        freshness = min(.seconds(1), grace / 8)
        self.platform = platform
    }

    /// Begins a poll beside a request for a lock, so that its grant need not wait for one. A `server` of `nil` is not
    /// connected yet.
    func prepareGrant(at server: ServerName?, of slot: Int) { refresh(server, of: slot, olderThan: freshness / 2) }

    /// The latest deadline of a grant that has arrived now; `nil` if it needs another poll.
    func limit(ofGrantAt server: ServerName) -> LeaseClock.Instant? {
        limit(at: server, polledSince: clock.now.advanced(by: .zero - freshness))
    }

    /// The latest deadline of a grant that has arrived at `arrival`. Waits for a poll until `deadline`.
    func limit(
        ofGrantAt server: ServerName,
        of slot: Int,
        arrival: LeaseClock.Instant,
        by deadline: LeaseClock.Instant
    ) async throws(MissingMajority) -> LeaseClock.Instant {
        try await limit(at: server, of: slot, polledSince: arrival.advanced(by: .zero - freshness), by: deadline)
    }

    /// The latest deadline of leases that a request of this time has renewed for up to `reliance`.
    func limit(
        ofRenewalAt server: ServerName,
        of slot: Int,
        sent: LeaseClock.Instant,
        reliance: Duration,
        by deadline: LeaseClock.Instant
    ) async throws(MissingMajority) -> LeaseClock.Instant {
        refresh(server, of: slot, olderThan: grace / 3)
        // A recent poll may shorten the leases a little, so that renewals share it.
        let oldest = sent.advanced(by: reliance - grace - grace / 30)
        return try await limit(at: server, of: slot, polledSince: oldest, by: deadline)
    }

    /// Whether a holder whose lease ends at `deadline` may go on at a server.
    func mayRenew(leaseEndingAt deadline: LeaseClock.Instant, at server: ServerName) -> Bool {
        polling.takeover(by: server).map { $0.advanced(by: freshness) < deadline } ?? true
    }

    private func limit(at server: ServerName, polledSince oldest: LeaseClock.Instant) -> LeaseClock.Instant? {
        guard let sent = polling.lastMajority(for: server), sent >= oldest else { return nil }
        return LeaseTerm(ttl: grace).deadline(confirmedBySending: sent)
    }

    private func limit(
        at server: ServerName,
        of slot: Int,
        polledSince oldest: LeaseClock.Instant,
        by deadline: LeaseClock.Instant
    ) async throws(MissingMajority) -> LeaseClock.Instant {
        // The poll that is running may be too old, or about another server. So may the next, if clients compete.
        for _ in 0..<3 where limit(at: server, polledSince: oldest) == nil && clock.now < deadline {
            await poll(about: slot).wait(until: deadline, on: clock)
        }
        guard let limit = limit(at: server, polledSince: oldest) else { throw MissingMajority() }
        return limit
    }

    private func refresh(_ server: ServerName?, of slot: Int, olderThan age: Duration) {
        let now = clock.now
        if let sent = server.flatMap(polling.lastMajority), sent.duration(to: now) <= age { return }
        // A poll that fails at once must not be repeated for each request.
        if state.withLock({ $0.running == nil && $0.nextStart ?? now <= now }) { poll(about: slot) }
    }

    @discardableResult
    private func poll(about slot: Int) -> Latch<Void> {
        let nextStart = clock.now.advanced(by: freshness / 4)
        let (done, isNew) = state.withLock { state in
            if let running = state.running { return (running, false) }
            let done = Latch<Void>()
            state = (done, nextStart)
            return (done, true)
        }
        guard isNew else { return done }
        platform.tasks.start { [self] in
            await polling.poll(about: slot)
            state.withLock { $0.running = nil }
            done.open(())
        }
        return done
    }
}

/// No majority has named the primary recently, so no holder could rely on it.
struct MissingMajority: Error {
    static let reason = "no majority of the sentinels, or of the cluster's primaries, confirms the primary"
}
