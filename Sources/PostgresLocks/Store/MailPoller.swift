import DistributedLocks
import NetworkSupport
import Synchronization

/// Fetches a store's messages behind a pooler, where notifications do not arrive. One request serves all claims.
final class MailPoller: Sendable {
    private struct State {
        var timer: (ticket: Timers.Ticket, due: LeaseClock.Instant)?
        var isPolling = false
        var watchEnd: LeaseClock.Instant?
    }

    static let waiterInterval = Duration.milliseconds(50)
    /// For forced releases, and for the changes that a reader of a status waits for.
    static let holderInterval = Duration.milliseconds(500)

    private let client: PostgresClient
    private let waiters: QueueClient
    private let holders: PostgresHolders
    private let tasks: BackgroundTasks
    private let state = Mutex(State())

    init(_ client: PostgresClient, waiters: QueueClient, holders: PostgresHolders, tasks: BackgroundTasks) {
        (self.client, self.waiters, self.holders, self.tasks) = (client, waiters, holders, tasks)
    }

    /// Polls for as long as the store has claims or watches.
    func schedule(watchingUntil end: LeaseClock.Instant? = nil) {
        guard client.session?.caller.polls == true else { return }
        let (now, hasWaiters, hasHolders) = (client.clock.now, waiters.hasWaiters, !holders.isEmpty)
        let due = now.advanced(by: hasWaiters ? Self.waiterInterval : Self.holderInterval)
        state.withLock { state in
            if let end { state.watchEnd = max(end, state.watchEnd ?? end) }
            guard !state.isPolling, hasWaiters || hasHolders || now < state.watchEnd ?? now else { return }
            if let timer = state.timer, timer.due <= due { return }
            client.timers.cancel(state.timer?.ticket)
            state.timer = (client.timers.schedule(at: due) { [weak self] in self?.poll() }, due)
        }
    }

    private func poll() {
        state.withLock { ($0.timer, $0.isPolling) = (nil, true) }
        tasks.start { [self] in
            _ = try? await client.send(Request(.mail))
            state.withLock { $0.isPolling = false }
            schedule()
        }
    }
}
