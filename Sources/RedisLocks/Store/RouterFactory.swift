import DistributedLocks
import NetworkSupport

/// Makes the routers of a store, as its topology wants them.
struct RouterFactory: Sendable {
    private let configuration: RedisConfiguration
    private let platform: ClientPlatform
    /// Serves all routers of the store.
    private let sentinels: SentinelDialer?
    private let restrictions: ServerRestrictions
    private let restartGuard: RestartGuard?

    /// Makes a factory. Sentinels are reached by `sentinelDialer`, or else by the dialer of the platform.
    init(
        _ configuration: RedisConfiguration,
        _ platform: ClientPlatform,
        _ restartGuard: RestartGuard?,
        sentinelDialer: (any Dialer)?
    ) {
        self.restartGuard = restartGuard
        self.configuration = configuration
        restrictions = ServerRestrictions(logger: platform.logger)
        guard let name = configuration.topology.sentinels?.primaryName, let forSentinels = configuration.forSentinels
        else {
            (self.platform, sentinels) = (platform, nil)
            return
        }
        let group = SentinelGroup(primaryName: name, forSentinels, platform.dialing(by: sentinelDialer))
        sentinels = SentinelDialer(group, platform)
        self.platform = platform.dialing(by: sentinels)
    }

    /// The scripts on connections of their own.
    func calls(for purpose: ConnectionPurpose, events: RouterEvents = RouterEvents()) -> ScriptCalls {
        ScriptCalls(
            configuration: configuration,
            clock: platform.clock,
            router: router(purpose, events),
            restrictions,
            restartGuard
        )
    }

    /// The open connections to the sentinels.
    var sentinelConnections: [RedisConnection] { sentinels?.connections ?? [] }

    /// Ends the connections to the sentinels.
    func close() { sentinels?.close() }

    private func router(_ purpose: ConnectionPurpose, _ events: RouterEvents) -> any SlotRouter {
        guard configuration.topology != .cluster else { return ClusterRouter(configuration, purpose, platform, events) }
        // For the dialer of the sentinels every name is the primary.
        let names = sentinels == nil ? configuration.serverNames : Array(configuration.serverNames.prefix(1))
        let handlers = events.handlers { _ in true }
        let client = RedisClient(
            configuration,
            to: names,
            for: purpose,
            on: platform,
            followsLogin: purpose.isAuxiliary,
            handlers: handlers
        )
        sentinels?.announceFailovers(to: client)
        return SingleServer(client: client)
    }
}
