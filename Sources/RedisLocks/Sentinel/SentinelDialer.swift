import DistributedLocks
import Logging
import NIOCore
import NetworkSupport
import Synchronization

/// Resolves names and opens connections for a client under Redis Sentinel: every name stands for the current primary.
///
/// A former primary may go on taking writes, and still calls itself a primary. So connections are opened only to the
/// server that the sentinels have named last, and are closed as soon as one sentinel reports another one.
/// Not every change is announced, so the sentinels are also asked every second.
final class SentinelDialer: Dialer {
    /// A connection that is open, or is being opened.
    private struct Link {
        let server: ServerName
        let opened: EventLoopFuture<any Transport>
        let promise: EventLoopPromise<any Transport>
    }

    private struct State {
        /// The primary that a majority has named last; `nil` before that, and after a sentinel has reported another.
        var trusted: HostAddress?
        /// The last poll with a majority.
        var majority: (primary: HostAddress, epoch: Int64?, sent: LeaseClock.Instant)?
        /// When the majority has changed to that primary; `nil` for the first one.
        var takeover: LeaseClock.Instant?
        /// The new primary of the last failover that a sentinel has reported, and the number of such reports.
        var lastSwitch: (primary: HostAddress?, count: Int) = (nil, 0)
        var links: [Int: Link] = [:]
        var lastLink = 0
        var clients: [RedisClient] = []
        /// How many regular checks there have been; `nil` before the first primary is found.
        var checks: Int?
        /// Whether a background poll of the sentinels is under way, and whether another one has to follow it.
        var review: (isRunning: Bool, isDue: Bool) = (false, false)
    }

    private static let replaced = ConnectionFailure(.passing, "the sentinels have named another primary")
    private static let checkInterval = Duration.seconds(1)
    /// After so many checks the sentinels are also asked for each other.
    private static let checksPerPoll = 10

    private let sentinels: SentinelGroup
    /// The platform with the network for the servers.
    private let platform: ClientPlatform
    private let tasks: BackgroundTasks
    private let timers: Timers
    private let state = Mutex(State())

    /// Makes a dialer that asks the sentinels when it is first used.
    init(_ sentinels: SentinelGroup, _ platform: ClientPlatform) {
        self.sentinels = sentinels
        self.platform = platform
        tasks = platform.tasks
        timers = Timers(clock: platform.clock, executor: platform.executor)
        sentinels.listen { [weak self] in self?.handle($0) }
    }

    /// The open connections to the sentinels.
    var connections: [RedisConnection] { sentinels.connections }

    /// The epoch of the last poll with a majority.
    var epoch: Int64? { state.withLock { $0.majority?.epoch } }

    /// Ends the connections to the sentinels.
    func close() {
        state.withLock { $0.clients = [] }
        timers.close()
        sentinels.close()
    }

    /// Has a client try again at once whenever a sentinel reports a failover.
    func announceFailovers(to client: RedisClient) { state.withLock { $0.clients.append(client) } }

    func resolve(_ name: ServerName) -> EventLoopFuture<[Endpoint]> {
        let promise = platform.executor.eventLoop.makePromise(of: HostAddress.self)
        tasks.start {
            do throws(ConnectionFailure) {
                promise.succeed(try await self.findPrimary())
            } catch {
                promise.fail(error.at("the sentinels of \(self.sentinels.primaryName)"))
            }
        }
        return promise.futureResult.flatMap { [dialer = platform.dialer] primary in
            dialer.resolve(.host(primary)).flatMapErrorThrowing {
                throw ($0 as? ConnectionFailure)?.at("\(primary)") ?? $0
            }
        }
    }

    func open(_ endpoint: Endpoint, _ receiver: TransportReceiver) -> EventLoopFuture<any Transport> {
        let eventLoop = platform.executor.eventLoop
        let number = state.withLock { state -> Int? in
            state.lastLink += 1
            return state.trusted.map(ServerName.host) == endpoint.name ? state.lastLink : nil
        }
        guard let number else { return eventLoop.makeFailedFuture(Self.replaced) }
        let forget: @Sendable () -> Void = { [weak self] in self?.state.withLock { $0.links[number] = nil } }
        let watched = TransportReceiver(onBytes: receiver.onBytes) { failure in
            forget()
            receiver.onEnd(failure)
        }
        let opened = platform.dialer.open(endpoint, watched)
        let promise = eventLoop.makePromise(of: (any Transport).self)
        state.withLock { $0.links[number] = Link(server: endpoint.name, opened: opened, promise: promise) }
        opened.whenFailure { _ in forget() }
        opened.cascade(to: promise)
        return promise.futureResult
    }

    private func findPrimary() async throws(ConnectionFailure) -> HostAddress {
        let switches = state.withLock { $0.lastSwitch.count }
        let sent = platform.clock.now
        let (primary, epoch) = try await sentinels.primary()
        let isFirst = try state.withLock { state throws(ConnectionFailure) in
            // If a failover was reported during the poll, its answers may be older than that report, and count only if
            // they name the same primary.
            guard state.lastSwitch.count == switches || state.lastSwitch.primary == primary else { throw Self.replaced }
            state.trusted = primary
            if state.majority?.primary ?? primary != primary { state.takeover = platform.clock.now }
            // Polls can overtake each other.
            if state.majority?.primary != primary || state.majority?.sent ?? sent <= sent {
                state.majority = (primary, epoch, sent)
            }
            defer { state.checks = state.checks ?? 0 }
            return state.checks == nil
        }
        if isFirst { scheduleCheck() }
        dropConnections(except: primary)
        return primary
    }

    private func scheduleCheck() {
        timers.schedule(at: platform.clock.now.advanced(by: Self.checkInterval)) { [weak self] in self?.check() }
    }

    private func check() {
        scheduleCheck()
        let (trusted, count) = state.withLock { state in
            state.checks? += 1
            // Without a connection, each attempt to connect asks anyway.
            return (state.links.isEmpty ? nil : state.trusted, state.checks ?? 0)
        }
        guard let trusted else { return }
        sentinels.check(trusted: trusted)
        if count.isMultiple(of: Self.checksPerPoll) { review() }
    }

    /// Polls the sentinels in the background, one poll at a time.
    private func review() {
        let wasRunning = state.withLock { state in
            defer { state.review = (true, true) }
            return state.review.isRunning
        }
        guard !wasRunning else { return }
        tasks.start {
            while self.takeDueReview() { _ = try? await self.findPrimary() }
        }
    }

    private func takeDueReview() -> Bool {
        state.withLock { state in
            state.review = (state.review.isDue, false)
            return state.review.isRunning
        }
    }

    private func handle(_ notification: SentinelLink.Notification) {
        guard case .switched(let primary) = notification else { return review() }
        let clients = state.withLock { state in
            state.lastSwitch = (primary, state.lastSwitch.count + 1)
            if state.trusted != primary { state.trusted = nil }
            return state.clients
        }
        for client in clients { client.hurry() }
        dropConnections(except: primary)
    }

    private func dropConnections(except primary: HostAddress) {
        let links = state.withLock { state in
            defer { state.links = state.links.filter { $0.value.server == .host(primary) } }
            return state.links.sorted { $0.key < $1.key }.map(\.value).filter { $0.server != .host(primary) }
        }
        if !links.isEmpty { platform.logger.info("The primary has changed", metadata: ["redis.address": "\(primary)"]) }
        for link in links {
            link.promise.fail(Self.replaced)
            link.opened.whenSuccess { $0.close() }
        }
    }
}

extension SentinelDialer: MajorityPolling {
    func lastMajority(for server: ServerName) -> LeaseClock.Instant? {
        state.withLock { $0.majority.flatMap { server == .host($0.primary) ? $0.sent : nil } }
    }

    func takeover(by server: ServerName) -> LeaseClock.Instant? { state.withLock { $0.takeover } }

    func poll(about slot: Int) async { _ = try? await findPrimary() }
}
