import DistributedLocks
import NetworkSupport
import Synchronization

/// Keeps a connection to each sentinel: asks them for the primary, and listens for their failovers.
///
/// Sentinels that the URL does not name are connected to only when those of the URL are no majority.
final class SentinelGroup: Sendable {
    /// What the sentinels make known without a question.
    enum News: Sendable {
        /// One of them says that this is the primary now.
        case switched(to: HostAddress)
        /// One of them is connected again: its messages may have been missed.
        case reconnected
    }

    private struct State {
        var clients: [(sentinel: ServerName, client: RedisClient)] = []
        /// The sentinels that were named last, by their identifiers.
        var peers: [String: HostAddress] = [:]
        var onNews: (@Sendable (News) -> Void)?
        var isClosed = false
    }

    /// How long a poll waits for further answers when a majority has answered, and does not agree.
    private static let stragglerTime = Duration.milliseconds(250)
    private static let maximumPeers = 32

    let primaryName: String
    private let configuration: RedisConfiguration
    private let platform: ClientPlatform
    private let state = Mutex(State())

    /// Makes a group that is not connected, with the configuration and the platform for sentinels.
    init(primaryName: String, _ configuration: RedisConfiguration, _ platform: ClientPlatform) {
        self.primaryName = primaryName
        self.configuration = configuration
        self.platform = platform
    }

    /// Sets the receiver of the news, which is called on the event loop.
    func listen(_ onNews: @escaping @Sendable (News) -> Void) { state.withLock { $0.onNews = onNews } }

    /// The primary on which more than half of the known sentinels agree.
    func primary() async throws(ConnectionFailure) -> HostAddress {
        connect(to: configuration.serverNames, droppingOthers: false)
        var poll = await self.poll()
        if poll.primary == nil, connect(to: configuration.serverNames + peers(besides: poll), droppingOthers: true) {
            poll = await self.poll()
        }
        guard let primary = poll.primary else { throw poll.failure }
        return primary
    }

    /// Ends all connections.
    func close() {
        let clients = state.withLock { state in
            defer { state = State(isClosed: true) }
            return state.clients
        }
        for (_, client) in clients { client.close() }
    }

    private func peers(besides poll: SentinelPoll) -> [ServerName] {
        state.withLock { $0.peers }.sorted { $0.key < $1.key }.filter { !poll.hasHeardListed($0.key) }
            .prefix(Self.maximumPeers).map { .host($0.value) }
    }

    /// Returns whether there is a new client.
    @discardableResult
    private func connect(to sentinels: [ServerName], droppingOthers: Bool) -> Bool {
        state.withLock { state in
            guard !state.isClosed else { return false }
            if droppingOthers {
                for (sentinel, client) in state.clients where !sentinels.contains(sentinel) { client.close() }
                state.clients.removeAll { !sentinels.contains($0.sentinel) }
            }
            let count = state.clients.count
            for sentinel in sentinels where !state.clients.contains(where: { $0.sentinel == sentinel }) {
                state.clients.append((sentinel, makeClient(sentinel)))
            }
            return state.clients.count > count
        }
    }

    private func makeClient(_ sentinel: ServerName) -> RedisClient {
        let wasConnected = Atomic(false)
        let report: @Sendable (News?) -> Void = { [weak self] news in
            if let news, let onNews = self?.state.withLock({ $0.onNews }) { onNews(news) }
        }
        let handlers = RedisClient.Handlers(
            onPush: { [primaryName] message in
                report(SentinelReport.newPrimary(in: message, primaryName: primaryName).map(News.switched))
            },
            onConnect: { _ in report(wasConnected.exchange(true, ordering: .relaxed) ? .reconnected : nil) }
        )
        return RedisClient(configuration, to: [sentinel], for: .sentinel, on: platform, handlers: handlers)
    }

    /// Asks all sentinels at once, until a majority agrees. Two polls fit into the time for connecting.
    private func poll() async -> SentinelPoll {
        let (clients, clock) = (state.withLock { $0.clients }, platform.clock)
        let deadline = clock.now.advanced(by: configuration.connectTimeout * 2 / 5)
        var poll = SentinelPoll(listed: configuration.serverNames)
        await withTaskGroup(of: (ServerName, Result<SentinelReport, ConnectionFailure>)?.self) { group in
            defer { group.cancelAll() }
            for (sentinel, client) in clients {
                group.addTask { (sentinel, await self.ask(sentinel, client, until: deadline)) }
            }
            for _ in clients {
                guard let (sentinel, result) = await group.next() ?? nil else { return }
                poll.note(result, of: sentinel)
                guard poll.primary == nil else { return }
                guard poll.hasHeardMajority else { continue }
                group.addTask {
                    try? await clock.sleep(for: Self.stragglerTime)
                    return nil
                }
            }
        }
        let peers = poll.peers
        if !peers.isEmpty { state.withLock { $0.peers = peers } }
        return poll
    }

    private func ask(
        _ sentinel: ServerName,
        _ client: RedisClient,
        until deadline: LeaseClock.Instant
    ) async -> Result<SentinelReport, ConnectionFailure> {
        let commands = SentinelReport.commands(primaryName: primaryName)
        var failure: ConnectionFailure
        do {
            let connection = try await client.connection(.oneRound(until: deadline))
            do {
                let replies = try await connection.replies(to: commands, at: platform.clock.now, until: deadline)
                return .success(try SentinelReport(replies))
            } catch RequestFailure.overdue {
                // A connection that only listens may have been dead for long.
                client.abandon(connection)
                throw RequestFailure.overdue
            }
        } catch {
            let store = configuration.label
            let lockError =
                (error as? RESPError)?.lockError(store: store, doing: "SENTINEL")
                ?? (error as? RequestFailure)?.lockError(store: store) ?? error as? LockError
            failure = ConnectionFailure(lockError ?? .closed(store: store))
        }
        if failure.kind == .passing, client.isHopeless { failure.kind = .unusable }
        if failure.kind == .denied { failure.reason += " (see sentinel-user and sentinel-password-file)" }
        if !failure.reason.hasPrefix("\(sentinel)") { failure.reason = "\(sentinel): \(failure.reason)" }
        return .failure(failure)
    }
}
