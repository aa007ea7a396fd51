import DistributedLocks
import NetworkSupport
import Synchronization

/// Gives up the connection of a store that only waits, while connections are scarce.
///
/// The server keeps the places of parked waiters, and a grant waits for their return. Any request reconnects at once.
final class Parking: Sendable {
    private struct State {
        var isRunning = false
        /// The earliest time of the next attempt.
        var next: LeaseClock.Instant?
        /// The timer of the return, from the first time that the store parks until it stays.
        var timer: Timers.Ticket?
    }

    /// How late a waiter may return.
    private static let slack = Duration.seconds(10)

    private let client: PostgresClient
    private let queue: QueueClient
    private let platform: ClientPlatform
    private let state = Mutex(State())
    /// Whether the server hides its statistics, or the connection occupies no server process of its own.
    private let isRefused = Atomic(false)

    init(_ client: PostgresClient, queue: QueueClient, on platform: ClientPlatform) {
        self.client = client
        self.queue = queue
        self.platform = platform
    }

    /// Called when the server has confirmed a waiter.
    func consider() {
        guard let session = client.session, !parkable.isEmpty, canReturn(session.procedure) else { return }
        let now = client.clock.now
        let begins = state.withLock { $0.next ?? now <= now && !exchange(&$0.isRunning, with: true) }
        guard begins else { return }
        platform.tasks.start { [self] in
            let isScarce = await isScarce(session)
            let absence = isScarce ? await park(session) : nil
            state.withLock { state in
                let now = client.clock.now
                client.timers.cancel(state.timer)
                state = State(next: absence == nil ? now.advanced(by: .seconds(isScarce ? 0.5 : 3)) : nil)
                state.timer = absence.map {
                    client.timers.schedule(at: now.advanced(by: $0)) { [weak client] in client?.connector.start() }
                }
            }
        }
    }

    /// All waiters; none if the store has other work, or so many that it deserves its connection.
    private var parkable: [QueuePosition] {
        guard !client.use.withLock({ $0.isBusy(at: client.clock.now) }), !queue.hasHolders, !queue.isClosed else {
            return []
        }
        return client.positions.withLock { $0.count <= CallQueue.batchSize ? Array($0.values) : [] }
    }

    private func canReturn(_ procedure: Procedure) -> Bool {
        guard procedure.installed?.version ?? 0 >= 3 else { return false }
        // A clear-text password may be a token that expires. Only a file or a closure gets a new one.
        return switch client.configuration.credentials?.secret.source {
        case nil, .file, .provider: true
        default: procedure.server.connection.method != .clearText
        }
    }

    private func isScarce(_ session: Session) async -> Bool {
        guard client.configuration.pooler != .transaction, !isRefused.load(ordering: .relaxed) else { return false }
        // The size of a pool is unknown, and in session mode a few waiters can fill it.
        let isPooled = session.procedure.server.isPooled
        let hasParked = state.withLock { $0.timer != nil }
        let now = client.clock.now
        guard !isPooled || parkable.allSatisfy({ $0.leavesPool(hasParked: hasParked, at: now) }) else { return false }
        let answer = try? await client.call(Request(.connections), on: session).reply()
        if case .refused = answer { isRefused.store(true, ordering: .relaxed) }
        guard case .connections(let used, let limit) = answer else { return false }
        return isPooled || parkable.allSatisfy { $0.givesWay(used: Int(used), of: Int(limit), at: now) }
    }

    /// Returns how long the store stays away; `nil` if it has kept its connection.
    private func park(_ session: Session) async -> Duration? {
        let (earlierCalls, positions, now) = (session.completedCalls, parkable, client.clock.now)
        let absences = positions.map { $0.absence(isPooled: session.procedure.server.isPooled, at: now) }
        guard let earlierCalls, let absence = absences.min() else { return nil }
        var parked = 0
        for call in positions.map({ client.call(Request(.park, $0.claim, for: absence + Self.slack), on: session) }) {
            if case .ok = try? await call.reply() { parked += 1 }
        }
        // A heartbeat in between would have tied its waiters to this connection again.
        let isUndisturbed: @Sendable (Session) -> Bool = {
            $0 === session && $0.completedCalls == earlierCalls + positions.count
        }
        if parked == positions.count, await client.connector.park(if: isUndisturbed) {
            // Waiters that have arrived together must not return together.
            return absence - platform.random.jitter(upTo: absence / 4)
        }
        queue.confirmWaiters { _ in true }
        return nil
    }
}
