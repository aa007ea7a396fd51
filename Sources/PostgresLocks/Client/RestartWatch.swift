import DistributedLocks
import Logging
import NetworkSupport
import Synchronization

/// What a client knows of its server's losses, across its connections.
///
/// The schema itself enforces the pause after a loss; see grace.sql. The client tells it its grace with each batch, and
/// keeps the last ``ServerMark``, so that it can tell a pause from a busy lock.
final class RestartWatch: Sendable {
    private struct State {
        /// The first mark of the tables that the client has seen.
        var knownTables: Int64?
        var last: (mark: ServerMark, arrival: LeaseClock.Instant)?
        var announcedLoss: Int64?
        var lastReconnect: LeaseClock.Instant?
        var nextStandbyWarning: LeaseClock.Instant?
    }

    private let grace: Duration?
    private let label: String
    private let clock: LeaseClock
    private let logger: Logger
    private let state = Mutex(State())

    init(_ configuration: PostgresConfiguration, on platform: ClientPlatform) {
        grace = configuration.restartGrace
        label = configuration.label
        clock = platform.clock
        logger = platform.logger
    }

    /// The mark of the last reply.
    var mark: ServerMark? { state.withLock { $0.last?.mark } }

    /// The pause that the last reply has shown, if it still lasts.
    var pause: GrantPause? {
        guard let last = state.withLock({ $0.last }), last.mark.pause > .zero else { return nil }
        return last.mark.pause(after: last.arrival.duration(to: clock.now))
    }

    /// Adds what counts for a whole batch to its first request.
    func opening(_ requests: [Request], tables: Int64) -> [Request] {
        let known = state.withLock { state in
            if state.knownTables == nil { state.knownTables = tables }
            return state.knownTables
        }
        var requests = requests
        requests[0].openBatch(grace: grace, knownTables: known)
        return requests
    }

    func record(_ mark: ServerMark) {
        let now = clock.now
        state.withLock { $0.last = (mark, now) }
    }

    func hasMark(within time: Duration) -> Bool {
        state.withLock { $0.last?.arrival }.map { $0.duration(to: clock.now) < time } ?? false
    }

    /// Logs a pause that a caller waits for, once.
    func announce(_ pause: GrantPause) {
        let isNew = state.withLock { state in
            let loss = state.last?.mark.lost
            return exchange(&state.announcedLoss, with: loss) != loss
        }
        if isNew { logger.warning("waiting for \(label): \(pause.reason)") }
    }

    /// Logs a wait for a standby, at most once a minute.
    func announce(laggingSlot slot: String) {
        let now = clock.now
        let isDue = state.withLock { state in
            guard state.nextStandbyWarning ?? now <= now else { return false }
            state.nextStandbyWarning = now.advanced(by: .seconds(60))
            return true
        }
        if isDue { logger.warning("waiting for \(label): the standby of the slot \(excerpt(slot)) is behind") }
    }

    func reconnected() {
        let now = clock.now
        state.withLock { $0.lastReconnect = now }
    }

    func hasReconnected(within time: Duration) -> Bool {
        state.withLock { $0.lastReconnect }.map { $0.duration(to: clock.now) < time } ?? false
    }
}
