import DistributedLocks
import NetworkSupport
import Synchronization

/// Polls for a store's messages behind a connection pooler, where notifications do not arrive.
///
/// The server keeps such a client's messages (a waiter's turn, a forced release, a change of a watched lock) in the
/// table `mail`. One request fetches them for all claims, and the session handles them like notifications. At most one
/// poll is in flight, and polling stops when nothing in the store expects a message.
///
/// The first waiter polls every 50 ms, and those further back less often. If a queue suddenly moves fast after a long
/// standstill, serving all its waiters can therefore take 10 s longer. Crashed waiters can delay the queue by up to
/// 15 s.
final class MailPoller: Sendable {
    private struct State {
        var timer: (ticket: Timers.Ticket, due: LeaseClock.Instant)?
        var isPolling = false
        /// When the last watch of a status ends.
        var watchEnd: LeaseClock.Instant?
    }

    /// The interval for holders, which have to notice a forced release, and for watches of a status.
    private static let holderInterval = Duration.milliseconds(500)

    private let client: PostgresClient
    private let queue: QueueClient
    private let tasks: BackgroundTasks
    private let state = Mutex(State())

    init(_ client: PostgresClient, queue: QueueClient, tasks: BackgroundTasks) {
        self.client = client
        self.queue = queue
        self.tasks = tasks
    }

    /// Schedules a poll, unless an earlier one is due. Each poll schedules the next, for as long as the store has
    /// holders, watches, or waiters whose turn can come soon. Does nothing on a connection that gets notifications.
    func schedule(for waiter: QueuePosition? = nil, watchingUntil end: LeaseClock.Instant? = nil) {
        guard client.session?.procedure.caller.polls == true else { return }
        let now = client.clock.now
        let hasHolders = queue.hasHolders
        state.withLock { state in
            if let end { state.watchEnd = max(end, state.watchEnd ?? end) }
            let slow = hasHolders || now < state.watchEnd ?? now ? Self.holderInterval : nil
            guard !state.isPolling, let interval = [waiter?.pollInterval(at: now), slow].compactMap(\.self).min()
            else { return }
            let due = now.advanced(by: interval)
            if let timer = state.timer, timer.due <= due { return }
            client.timers.cancel(state.timer?.ticket)
            state.timer = (client.timers.schedule(at: due) { [weak self] in self?.poll() }, due)
        }
    }

    /// The waiter with the shortest poll interval.
    private var mostUrgent: (waiter: QueuePosition, interval: Duration)? {
        let now = client.clock.now
        return client.positions.withLock { positions in
            positions.values.compactMap { waiter in waiter.pollInterval(at: now).map { (waiter, $0) } }.min {
                $0.1 < $1.1
            }
        }
    }

    private func poll() {
        state.withLock { ($0.timer, $0.isPolling) = (nil, true) }
        tasks.start { [self] in
            if let session = client.session {
                // No message says that a waiter has moved up, but the answer to a heartbeat does. `becameFirst` has one
                // sent.
                if let (waiter, interval) = mostUrgent, interval > QueuePosition.shortestPoll {
                    queue.becameFirst(waiter.claim.owner)
                }
                _ = try? await client.call(Request(.mail), on: session).reply()
            }
            state.withLock { $0.isPolling = false }
            schedule(for: mostUrgent?.waiter)
        }
    }
}
