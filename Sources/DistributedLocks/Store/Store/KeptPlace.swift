import Synchronization

/// A place in a lock's queue that outlasts a claim (one request for the lock): the next request with the same object
/// returns to it.
///
/// A pool of resources needs this. Its waiters queue for a lock, whose holder looks for free resources, and an outage
/// can end that holder's lease. It then asks again, and must not fall behind later waiters. Only Redis and PostgreSQL
/// use this class: there a place is the server's time of arrival.
///
/// The object also detects outages by late replies, so that the waiter can pause for the others (``OutagePause``).
///
/// The first waiter of a pool holds its place by a lease of at most 15 s. The others pause for it only if the outage
/// has delayed one of their own heartbeats. So the order in a pool has these limits:
///
/// - The second waiter can pass the first if only the first was cut off, or if the second has missed no heartbeat.
/// - If waiters have different lists of resources, a later waiter can take a resource that an earlier one wants, while
///   the earlier waiter is not back yet.
/// - A waiter that is removed by force queues at the end. But its lease can end before it learns of the removal, for
///   example while its process is stopped. It then returns behind the waiter that is first by then.
/// - Slow writes on Kubernetes, or parking on PostgreSQL, can look like an outage. A hand-over is then late by one
///   pause.
/// - On ZooKeeper, a waiter whose session has ended queues again at the end.
package final class KeptPlace: Sendable {
    private struct State {
        /// The place, as the server has reported it.
        var time: Int64?
        /// When the next reply is due. A reply after this time shows an outage.
        var replyDue: LeaseClock.Instant?
        var pauseEnd: LeaseClock.Instant?
    }

    /// The place of a claim that has found the queue empty: a time before every real arrival.
    private static let front: Int64 = 1
    /// A reply may be late by half a heartbeat interval, within these limits, before that counts as an outage.
    private static let leastSlack = Duration.milliseconds(500)
    private static let mostSlack = Duration.milliseconds(2_500)

    private let state = Mutex(State())

    /// Until when other clients may be on their way back from the last outage; `nil` if there was none.
    var pauseEnd: LeaseClock.Instant? { state.withLock { $0.pauseEnd } }

    /// Returns the place of the earlier requests, if they had one. Call it at the start of each request.
    package func beginRequest() -> Int64? {
        state.withLock { state in
            state.replyDue = nil
            return state.time
        }
    }

    package func wasQueued(at time: Int64) { state.withLock { $0.time = time } }

    /// The server has confirmed that the claim waits. The next heartbeat follows within `interval`.
    package func wasConfirmed(at now: LeaseClock.Instant, interval: Duration) {
        recordReply(at: now)
        let slack = min(max(interval / 2, Self.leastSlack), Self.mostSlack)
        state.withLock { $0.replyDue = now.advanced(by: interval + slack) }
    }

    package func wasGranted(at now: LeaseClock.Instant) {
        recordReply(at: now)
        state.withLock { $0.time = $0.time ?? Self.front }
    }

    /// Drops the place, so that the next request queues at the end.
    func forget() { state.withLock { $0 = State() } }

    private func recordReply(at now: LeaseClock.Instant) {
        state.withLock { state in
            guard let due = state.replyDue, due < now else { return }
            state.pauseEnd = now.advanced(by: OutagePause.length)
        }
    }
}
