import DistributedLocks
import NIOCore
import NetworkSupport
import Synchronization

/// Keeps a connection (a link) to each Redis sentinel, and asks them for the primary. A server counts as the primary
/// only if more than half of the known sentinels name it. A poll asks all links at once.
///
/// The group begins with the addresses of the URL. Only if these give no majority does it connect to the sentinels that
/// they have named (peers), and to the same addresses again: a "shared" address may be that of a load balancer. The
/// last resort is a search, which opens many connections to each shared address.
final class SentinelGroup: Sendable {
    private struct State {
        var links: [SentinelLink] = []
        /// The sentinels that were named last, by their identifiers.
        var peers: [String: HostAddress] = [:]
        /// The earliest time of the next search behind the addresses of the URL.
        var nextSearch: LeaseClock.Instant?
        var onNotification: (@Sendable (SentinelLink.Notification) -> Void)?
        var isClosed = false
    }

    /// How long a poll waits for further answers when a majority has answered, and does not agree.
    private static let stragglerTime = Duration.milliseconds(250)
    /// The most peers that get a link, and the most connections of one search.
    private static let maximumPeers = 32
    /// How many connections a search opens to each address, and the time between searches.
    private static let searchWidth = 12
    private static let searchInterval = Duration.seconds(5)

    let primaryName: String
    private let configuration: RedisConfiguration
    private let platform: ClientPlatform
    private let tasks: BackgroundTasks
    private let state = Mutex(State())

    /// Makes a group that is not connected, with the configuration and the platform for sentinels.
    init(primaryName: String, _ configuration: RedisConfiguration, _ platform: ClientPlatform) {
        self.primaryName = primaryName
        self.configuration = configuration
        self.platform = platform
        tasks = platform.tasks
    }

    /// The open connections.
    var connections: [RedisConnection] { state.withLock { $0.links }.compactMap(\.connection) }

    /// Sets the receiver of the sentinels' notifications, which is called on the event loop.
    func listen(_ onNotification: @escaping @Sendable (SentinelLink.Notification) -> Void) {
        state.withLock { $0.onNotification = onNotification }
    }

    /// The primary on which more than half of the known sentinels agree, and their epoch.
    func primary() async throws(ConnectionFailure) -> (address: HostAddress, epoch: Int64?) {
        // The three polls together fit into the time for connecting.
        let fifth = configuration.connectTimeout / 5
        connect(to: configuration.serverNames)
        var poll = await self.poll(within: fifth * 2)
        if poll.primary == nil, connectToPeers(besides: poll) || !poll.sharedAddresses.isEmpty && isSearchDue {
            poll = await self.poll(within: fifth * 2, also: poll.sharedAddresses)
        }
        if poll.primary == nil, !poll.sharedAddresses.isEmpty, isSearchDue {
            state.withLock { $0.nextSearch = platform.clock.now.advanced(by: Self.searchInterval) }
            let addresses = repeatElement(poll.sharedAddresses, count: Self.searchWidth).joined()
            poll = await self.poll(within: fifth, also: Array(addresses.prefix(Self.maximumPeers)))
        }
        guard let primary = poll.primary else { throw poll.failure }
        return (primary, poll.epoch)
    }

    /// Asks each sentinel whether it still names the same primary. A change goes to the receiver of ``listen(_:)``.
    func check(trusted: HostAddress) {
        let deadline = platform.clock.now.advanced(by: configuration.connectTimeout * 2 / 5)
        for link in state.withLock({ $0.links }) {
            tasks.start {
                if let notification = await link.check(trusted: trusted, until: deadline) { self.report(notification) }
            }
        }
    }

    /// Ends all connections.
    func close() {
        let links = state.withLock { state in
            defer { state = State(isClosed: true) }
            return state.links
        }
        for link in links { link.close() }
    }

    private var isSearchDue: Bool { state.withLock { $0.nextSearch }.map { $0 <= platform.clock.now } ?? true }

    private func report(_ notification: SentinelLink.Notification) {
        state.withLock { $0.onNotification }?(notification)
    }

    /// Connects to the sentinels that were named last, and drops those that are neither named nor answer.
    ///
    /// - Returns: Whether there is a new link.
    private func connectToPeers(besides poll: SentinelPoll) -> Bool {
        let peers = state.withLock { $0.peers }.sorted { $0.key < $1.key }.filter { !poll.hasHeardListed($0.key) }
        let wanted = configuration.serverNames + peers.prefix(Self.maximumPeers).map { .host($0.value) }
        drop { !wanted.contains($0.name) && !poll.hasHeard($0.name) }
        return connect(to: wanted)
    }

    /// Returns whether there is a new link.
    @discardableResult
    private func connect(to sentinels: [ServerName]) -> Bool {
        state.withLock { state in
            guard !state.isClosed else { return false }
            let count = state.links.count
            for name in sentinels where !state.links.contains(where: { $0.name == name }) {
                state.links.append(makeLink(name))
            }
            return state.links.count > count
        }
    }

    private func drop(_ isNeedless: (SentinelLink) -> Bool) {
        state.withLock { state in
            for link in state.links where isNeedless(link) { link.close() }
            state.links.removeAll(where: isNeedless)
        }
    }

    private func makeLink(_ name: ServerName) -> SentinelLink {
        SentinelLink(to: name, primaryName: primaryName, configuration, platform) { [weak self] in self?.report($0) }
    }

    /// Asks all sentinels at once, until a majority agrees.
    ///
    /// - Parameters:
    ///   - time: How long the answers may take.
    ///   - addresses: Each gets one more connection, which is kept if it leads to a further sentinel.
    /// - Returns: The answers.
    private func poll(within time: Duration, also addresses: [ServerName] = []) async -> SentinelPoll {
        let (links, trials) = state.withLock { ($0.links, $0.isClosed ? [] : addresses.map(makeLink)) }
        let (clock, all) = (platform.clock, links + trials)
        let deadline = clock.now.advanced(by: time)
        var poll = SentinelPoll(listed: configuration.serverNames)
        var ids = [String?](repeating: nil, count: all.count)
        await withTaskGroup(of: (Int, Result<SentinelReport, ConnectionFailure>)?.self) { group in
            defer { group.cancelAll() }
            for (index, link) in all.enumerated() { group.addTask { (index, await link.report(until: deadline)) } }
            for _ in all {
                guard let (index, result) = await group.next() ?? nil else { return }
                ids[index] = try? result.get().id
                if index < links.count || ids[index] != nil { poll.note(result, of: all[index].name) }
                guard poll.primary == nil else { return }
                guard poll.hasHeardMajority else { continue }
                group.addTask {
                    try? await clock.sleep(for: Self.stragglerTime)
                    return nil
                }
            }
        }
        keep(all, ids: ids, trials: trials)
        let peers = poll.peers
        if !peers.isEmpty { state.withLock { $0.peers = peers } }
        // Sentinels may know one server under different names, which their addresses then unite.
        if poll.primary == nil, poll.candidates.count > 1 { poll.unite(by: await resolve(poll.candidates)) }
        return poll
    }

    /// Keeps one link to each sentinel behind an address. `trials` are the extra links of a poll, which are dropped
    /// unless they have answered. `ids` has the sentinel's ID for each link that has answered.
    private func keep(_ links: [SentinelLink], ids: [String?], trials: [SentinelLink]) {
        var seen: Set<[String]> = []
        let needless = zip(links, ids).filter { link, id in
            id.map { !seen.insert(["\(link.name)", $0]).inserted } ?? trials.contains { $0 === link }
        }
        let isClosed = state.withLock { state in
            state.links += trials
            return state.isClosed
        }
        drop { link in isClosed || needless.contains { $0.0 === link } }
    }

    private func resolve(_ hosts: Set<HostAddress>) async -> [HostAddress: Set<HostAddress>] {
        var found: [HostAddress: Set<HostAddress>] = [:]
        for host in hosts.sorted(by: { ($0.host, $0.port) < ($1.host, $1.port) }) {
            let lookUp = platform.executor.eventLoop.flatSubmit { self.platform.dialer.resolve(.host(host)) }
            found[host] = try? await Set(lookUp.get().compactMap(\.addresses.last))
        }
        return found
    }
}
