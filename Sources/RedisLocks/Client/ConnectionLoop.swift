import DistributedLocks
import NIOCore
import NetworkSupport
import Synchronization

/// Makes connections to a server, greets it, and says which connection counts. Lives on one event loop.
final class ConnectionLoop: ConnectionOwner {
    private struct Link {
        let connection: RedisConnection
        let reader: ReplyReader
        var endpoint: Endpoint?
        var credentials: ServerCredentials?
        var isGreeted = false
    }

    private let configuration: RedisConfiguration
    private let purpose: ConnectionPurpose
    private let platform: ClientPlatform
    private let timers: Timers
    private let handlers: RedisClient.Handlers
    private let reconnector: Reconnector<RedisConnection>
    private var links: [Int: Link] = [:]
    /// The last connection that was accepted.
    private var former: ServerConnection?
    /// The surveys that have not finished, by the links that they were begun for.
    private var surveys: [Int: GroupSurvey] = [:]
    private var conflicts = GroupConflictRecord()
    private var isStopped = false

    /// Where requests wait for a connection.
    var gate: ConnectionGate<RedisConnection> { reconnector.gate }

    /// Makes a loop that does nothing yet; see ``RedisClient``.
    init(
        _ configuration: RedisConfiguration,
        _ names: [ServerName],
        _ purpose: ConnectionPurpose,
        _ platform: ClientPlatform,
        _ timers: Timers,
        _ handlers: RedisClient.Handlers,
        after former: ServerConnection?,
        followsLogin: Bool
    ) {
        self.former = former
        self.configuration = configuration
        self.purpose = purpose
        self.platform = platform
        self.timers = timers
        self.handlers = handlers
        reconnector = Reconnector(
            configuration,
            names: names,
            on: platform,
            timers: timers,
            onDenied: handlers.onDenied
        )
        reconnector.owner = self
        reconnector.followsLogin = followsLogin
        // Not every failover is heard of: a sentinel may be without a connection at that moment.
        if configuration.topology.sentinels != nil, purpose != .sentinel {
            reconnector.longestPause = .milliseconds(250)
        }
    }

    /// Begins to connect.
    func start() { reconnector.start() }

    /// Leaves out the present pause between attempts to connect, or the next one.
    func hurry() { reconnector.hurry() }

    /// Closes everything.
    func stop() {
        isStopped = true
        for (_, survey) in surveys.sorted(by: { $0.key < $1.key }) { survey.stop() }
        surveys = [:]
        reconnector.stop()
    }

    func receiver(of link: Int) -> TransportReceiver {
        let reader = ReplyReader(clock: platform.clock, configuration: configuration)
        reader.onPush = handlers.onPush
        reader.silenceHandler = handlers.silenceHandler
        reader.onServed = { [weak reconnector] in reconnector?.served() }
        let connection = RedisConnection(reader: reader, eventLoop: platform.executor.eventLoop, timers: timers)
        links[link] = Link(connection: connection, reader: reader)
        return TransportReceiver(
            onBytes: { connection.received($0) },
            onEnd: { [weak self] in self?.ended(link, $0) }
        )
    }

    func greet(_ link: Int, on transport: any Transport, at endpoint: Endpoint, as credentials: ServerCredentials?) {
        guard let connection = links[link]?.connection else { return }
        links[link]?.endpoint = endpoint
        links[link]?.reader.transport = transport
        links[link]?.credentials = credentials
        let greeter = Greeter(configuration: configuration(of: link), purpose: purpose, platform: platform)
        greeter.greet(connection, after: former, check: handlers.check()) { self.greeted(link, $0) }
    }

    /// The configuration with the password of a link's login.
    private func configuration(of link: Int) -> RedisConfiguration {
        var configuration = configuration
        configuration.credentials = links[link]?.credentials
        return configuration
    }

    func dropped(_ link: Int) {
        guard let link = links.removeValue(forKey: link) else { return }
        end(link, ConnectionFailure(.passing, "the connection was closed"))
    }

    func explain(_ end: ConnectionFailure, of link: Int) -> ConnectionFailure {
        guard let reader = links[link]?.reader else { return end }
        return Greeter.explain(reader.failure ?? end, hasHeard: reader.hasHeard)
    }

    func roundBegan() { conflicts.roundBegan() }

    func roundFailed() -> LockError? {
        links = [:]
        return conflicts.error(store: configuration.label, at: platform.clock.now)
    }

    private func greeted(_ number: Int, _ result: Result<ServerProfile, ConnectionFailure>) {
        guard let endpoint = links[number]?.endpoint else { return }
        switch result {
        case .success(var profile):
            profile.announcements = AnnouncementRule(at: endpoint, configuration)
            if purpose == .slotMap { return greetedSeed(number, profile, at: endpoint) }
            guard let identity = profile.identity else { return accept(number, profile) }
            survey(number, profile, (endpoint, identity))
        case .failure(let failure): fail(number, failure.at("\(endpoint)"))
        }
    }

    /// A node counts for the first map if it knows a primary, and no other host of the URL is in another cluster.
    private func greetedSeed(_ number: Int, _ profile: ServerProfile, at endpoint: Endpoint) {
        let map = SlotMap(profile.slots, from: endpoint.addresses.first?.host ?? "", profile.announcements)
        guard !map.runs.isEmpty else {
            let reason =
                map.hasUnknownEndpoint
                ? RESPError.unknownEndpoint.message
                : "it knows no hash slots; has it left the cluster, or not joined it?"
            return fail(number, ConnectionFailure(.passing, reason).at("\(endpoint)"))
        }
        guard configuration.addresses.count > 1, let identity = profile.identity else {
            accept(number, profile)
            return handlers.onSurveyed(true)
        }
        survey(number, profile, (endpoint, identity), except: Set(map.nodes))
    }

    /// Compares the server with the other hosts of the URL before it is accepted.
    private func survey(
        _ number: Int,
        _ profile: ServerProfile,
        _ own: (endpoint: Endpoint, identity: ReplicationIdentity),
        except members: Set<HostAddress> = []
    ) {
        let handlers = GroupSurvey.Handlers(
            onConflict: { [weak self] in self?.refuse(number, $0) },
            onTimeout: { [weak self] in self?.accept(number, profile) },
            onFinished: { [weak self] in self?.surveyFinished(number, isUnited: $0) }
        )
        let survey = GroupSurvey(own, except: members, configuration(of: number), platform, timers, handlers)
        surveys[number] = survey
        survey.start(timeout: conflicts.isOpen ? nil : GroupSurvey.usualTimeout)
    }

    private func surveyFinished(_ number: Int, isUnited: Bool) {
        surveys[number] = nil
        guard isUnited, links[number] != nil else { return }
        conflicts.settled()
        handlers.onSurveyed(true)
    }

    /// The connection counts.
    private func accept(_ number: Int, _ profile: ServerProfile) {
        guard let link = links[number] else { return }
        links[number]?.isGreeted = true
        var profile = profile
        profile.server = link.endpoint?.name
        let ownAddress = link.reader.transport?.localAddress?.description
        profile.isDirect = configuration.isSocket || ownAddress != nil && ownAddress == profile.connection?.address
        link.connection.accepted(by: profile.server, announcements: profile.announcements, roundTrip: profile.roundTrip)
        link.connection.lacksSubscription.store(profile.lacksSubscription, ordering: .relaxed)
        reconnector.greeted(number)
        former = profile.connection
        // The ends of other attempts are not announced.
        links = links.filter { $0.key == number }
        // Before any request can be sent: what is known of the server's state may be out of date.
        handlers.onConnect(profile)
        if !gate.connected(link.connection) { link.connection.close() }
    }

    /// The connection must not be used: another host of the URL is a primary of another group.
    private func refuse(_ number: Int, _ conflict: GroupConflict) {
        guard let endpoint = links[number]?.endpoint else { return }
        conflicts.met(conflict, at: platform.clock.now)
        handlers.onSurveyed(false)
        fail(number, ConnectionFailure(.unusable, conflict.reason).at("\(endpoint)"))
    }

    private func ended(_ number: Int, _ failure: ConnectionFailure) {
        // A server that refuses the greeting may close the connection before the greeting has read the refusal, which
        // says why.
        if let reader = links[number]?.reader, reader.refusesGreeting, reader.failure == nil { return }
        guard let link = links.removeValue(forKey: number), let endpoint = link.endpoint else { return }
        let failure = (link.reader.failure ?? failure).at("\(endpoint)")
        let shown = link.isGreeted ? failure : Greeter.explain(failure, hasHeard: link.reader.hasHeard)
        end(link, shown)
        reconnector.failed(number, shown)
    }

    private func fail(_ number: Int, _ failure: ConnectionFailure) {
        if let link = links.removeValue(forKey: number) { end(link, failure) }
        reconnector.failed(number, failure)
    }

    private func end(_ link: Link, _ failure: ConnectionFailure) {
        if link.isGreeted {
            handlers.onEnd(link.reader.lastArrival)
            gate.lost(failure) { $0 === link.connection }
            if !isStopped { handlers.silenceHandler?.report() }
        }
        link.connection.end(failure.reason)
    }
}
