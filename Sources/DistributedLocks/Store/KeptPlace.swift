import Synchronization

/// A place in a queue that outlasts a claim: the next request with the same object returns to it.
///
/// A pool needs this, since its first waiter holds a lease, which an outage can end. Only the stores whose places are
/// times of the server use it.
package final class KeptPlace: Sendable {
    private struct State {
        var time: Int64?
        /// A later answer of the server shows an outage.
        var answerDue: LeaseClock.Instant?
        var pauseEnd: LeaseClock.Instant?
    }

    /// The place of a claim that has found the queue empty.
    private static let front: Int64 = 1
    /// As long as a server waits for missing waiters.
    private static let pause = Duration.seconds(3)
    private static let leastSlack = Duration.milliseconds(500)
    private static let mostSlack = Duration.milliseconds(2_500)

    private let state = Mutex(State())

    /// Until when other clients may be on their way back from the last outage; `nil` if there was none.
    var pauseEnd: LeaseClock.Instant? { state.withLock { $0.pauseEnd } }

    /// A request begins. Returns the place of the former ones, if they had one.
    package func beginRequest() -> Int64? {
        state.withLock { state in
            state.answerDue = nil
            return state.time
        }
    }

    package func wasQueued(at time: Int64) { state.withLock { $0.time = time } }

    /// The server has confirmed that the claim waits. The next heartbeat follows within `interval`.
    package func wasConfirmed(at now: LeaseClock.Instant, interval: Duration) {
        noteAnswer(at: now)
        let slack = min(max(interval / 2, Self.leastSlack), Self.mostSlack)
        state.withLock { $0.answerDue = now.advanced(by: interval + slack) }
    }

    package func wasGranted(at now: LeaseClock.Instant) {
        noteAnswer(at: now)
        state.withLock { $0.time = $0.time ?? Self.front }
    }

    /// The next request queues at the end.
    func forget() { state.withLock { $0 = State() } }

    private func noteAnswer(at now: LeaseClock.Instant) {
        state.withLock { state in
            guard let due = state.answerDue, due < now else { return }
            state.pauseEnd = now.advanced(by: Self.pause)
        }
    }
}
