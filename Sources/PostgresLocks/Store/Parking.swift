import DistributedLocks
import NetworkSupport
import Synchronization

/// Parks a store that only waits for locks: closes its connection while the server is short of connections.
///
/// The server keeps the places of parked waiters, and a grant waits for their return. A timer reconnects when the first
/// turn is expected, and any request reconnects at once. A store that holds a lock does not park, and the connection is
/// closed only after the server has agreed to keep every waiter.
///
/// Parking does not always keep a server from filling:
///
/// - Each new process needs a connection for a moment to join the queue. On a full server, holders retry sooner than
///   others.
/// - A store stays connected while it holds, watches, has many waiters, or has recently released a lock. So does a
///   `dlock` on a terminal.
/// - A client that has sent a fixed password in clear text stays connected too; see `canPark`.
final class Parking: Sendable {
    private struct State {
        /// Whether an attempt to park is under way.
        var isRunning = false
        /// The earliest time of the next attempt.
        var nextAttempt: LeaseClock.Instant?
        /// The timer that reconnects. It stays set after it has fired, until an attempt leaves the store connected.
        var timer: Timers.Ticket?
    }

    /// How long after its planned return the server still keeps a waiter's place.
    private static let gracePeriod = Duration.seconds(10)

    private let client: PostgresClient
    private let queue: QueueClient
    private let platform: ClientPlatform
    private let state = Mutex(State())
    /// Whether the server has refused to count connections: it hides its statistics, or this connection occupies no
    /// server process of its own. The store then never parks.
    private let isRefused = Atomic(false)

    init(_ client: PostgresClient, queue: QueueClient, on platform: ClientPlatform) {
        self.client = client
        self.queue = queue
        self.platform = platform
    }

    /// Parks the store if it may, and connections are scarce. Called whenever the server has confirmed a waiter.
    func consider() {
        guard let session = client.session, !parkable.isEmpty, canPark(session.procedure) else { return }
        let now = client.clock.now
        let begins = state.withLock { $0.nextAttempt ?? now <= now && !exchange(&$0.isRunning, with: true) }
        guard begins else { return }
        platform.tasks.start { [self] in
            let isScarce = await areConnectionsScarce(session)
            let parkingTime = isScarce ? await park(session) : nil
            state.withLock { state in
                let now = client.clock.now
                client.timers.cancel(state.timer)
                state = State(nextAttempt: parkingTime == nil ? now.advanced(by: .seconds(isScarce ? 0.5 : 3)) : nil)
                state.timer = parkingTime.map {
                    client.timers.schedule(at: now.advanced(by: $0)) { [weak client] in client?.connector.start() }
                }
            }
        }
    }

    /// All waiters; none if the store has other work, or so many waiters that it deserves its connection.
    private var parkable: [QueuePosition] {
        guard !client.recentUse.withLock({ $0.isBusy(at: client.clock.now) }), !queue.hasHolders, !queue.isClosed else {
            return []
        }
        return client.positions.withLock { $0.count <= CallQueue.batchSize ? Array($0.values) : [] }
    }

    /// Whether the client can expect to log in again.
    private func canPark(_ procedure: Procedure) -> Bool {
        // A clear-text password may be a token that expires. Only a file or a closure gets a new one.
        switch client.configuration.credentials?.secret.source {
        case nil, .file, .provider: true
        default: procedure.server.connection.method != .clearText
        }
    }

    /// Whether connections are so scarce that every waiter of this store should park.
    private func areConnectionsScarce(_ session: Session) async -> Bool {
        guard client.configuration.pooler != .transaction, !isRefused.load(ordering: .relaxed) else { return false }
        // The size of a pooler's pool is unknown, and in session mode a few waiters can fill it. So there a standstill
        // of the queue decides, and the server's count does not.
        let isPooled = session.procedure.server.isPooled
        let hasParked = state.withLock { $0.timer != nil }
        let now = client.clock.now
        guard !isPooled || parkable.allSatisfy({ $0.shouldParkBehindPooler(hasParked: hasParked, at: now) }) else {
            return false
        }
        let answer = try? await client.call(Request(.connections), on: session).reply()
        if case .refused = answer { isRefused.store(true, ordering: .relaxed) }
        guard case .connections(let used, let limit) = answer else { return false }
        return isPooled || parkable.allSatisfy { $0.shouldPark(used: Int(used), of: Int(limit), at: now) }
    }

    /// Asks the server to keep the waiters, and closes the connection.
    ///
    /// - Returns: The time until the store reconnects; `nil` if it has kept its connection.
    private func park(_ session: Session) async -> Duration? {
        let (earlierCalls, positions, now) = (session.completedCalls, parkable, client.clock.now)
        let parkingTimes = positions.map { $0.parkingTime(isPooled: session.procedure.server.isPooled, at: now) }
        guard let earlierCalls, let parkingTime = parkingTimes.min() else { return nil }
        var parked = 0
        let keptFor = parkingTime + Self.gracePeriod
        for call in positions.map({ client.call(Request(.park, $0.claim, for: keptFor), on: session) }) {
            if case .ok = try? await call.reply() { parked += 1 }
        }
        // No other call may have been made meanwhile: a heartbeat would have tied its waiters to this connection again,
        // and they would count as dead once it closes.
        let isUndisturbed: @Sendable (Session) -> Bool = {
            $0 === session && $0.completedCalls == earlierCalls + positions.count
        }
        if parked == positions.count, await client.connector.park(if: isUndisturbed) {
            // Jitter keeps waiters that have arrived together from reconnecting together.
            return parkingTime - platform.random.jitter(upTo: parkingTime / 4)
        }
        // The store stays connected. Heartbeats undo the parking of the waiters for which it has succeeded.
        queue.confirmWaiters { _ in true }
        return nil
    }
}
