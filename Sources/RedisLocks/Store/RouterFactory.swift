import DistributedLocks
import NetworkSupport

/// Makes the routers of a store, as its topology wants them.
struct RouterFactory: Sendable {
    private let configuration: RedisConfiguration
    private let platform: ClientPlatform
    /// Serves all routers of the store.
    let sentinels: SentinelDialer?
    private let restrictions: ServerRestrictions

    /// Makes a factory. Sentinels are reached by `sentinelDialer`, or else by the dialer of the platform.
    init(
        _ configuration: RedisConfiguration,
        _ platform: ClientPlatform,
        sentinelDialer: (any Dialer)?
    ) {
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

    /// The scripts on the store's main connections.
    func calls(listeningTo channel: String, events: RouterEvents) -> ScriptCalls {
        let grace = configuration.restartGrace.map { grace in
            RestartGuard.Settings(grace: grace, script: .mark, configuration: configuration, platform: platform) {
                [weak sentinels] in sentinels?.epoch
            }
        }
        let router = router(.scripts(channel: channel), events, grace)
        return calls(on: router, guardedBy: grace == nil ? nil : router)
    }

    /// The scripts on further connections, for commands that hold up all later ones.
    func calls(assisting main: ScriptCalls) -> ScriptCalls {
        calls(on: router(.commands, RouterEvents(), nil), guardedBy: main.guardedRouter)
    }

    /// `nil` without a restart grace, and where no majority names the primaries.
    func majorityWatch(for main: ScriptCalls) -> MajorityWatch? {
        let clusterPoll = (main.router as? ClusterRouter).map { ClusterPoll($0, timeout: configuration.connectTimeout) }
        let polling: (any MajorityPolling)? = if let sentinels { sentinels } else { clusterPoll }
        guard let polling, let grace = configuration.restartGrace else { return nil }
        return MajorityWatch(polling, grace: grace, on: platform)
    }

    private func calls(on router: any SlotRouter, guardedBy guarded: (any SlotRouter)?) -> ScriptCalls {
        ScriptCalls(
            configuration: configuration,
            clock: platform.clock,
            router: router,
            restrictions,
            guardedBy: guarded
        )
    }

    /// The open connections to the sentinels.
    var sentinelConnections: [RedisConnection] { sentinels?.connections ?? [] }

    /// Ends the connections to the sentinels.
    func close() { sentinels?.close() }

    private func router(_ purpose: ConnectionPurpose, _ events: RouterEvents, _ grace: RestartGuard.Settings?)
        -> any SlotRouter
    {
        guard configuration.topology != .cluster else {
            return ClusterRouter(configuration, purpose, platform, events, grace: grace)
        }
        // For the dialer of the sentinels every name is the primary.
        let names = sentinels == nil ? configuration.serverNames : Array(configuration.serverNames.prefix(1))
        let handlers = events.handlers { _ in true }
        let restartGuard = grace.map { grace in
            let mark = LockKeys.serverMark(prefix: configuration.keyPrefix)
            return RestartGuard(grace) { _ in mark }
        }
        let client = RedisClient(
            configuration,
            to: names,
            for: purpose,
            on: platform,
            followsLogin: purpose.isAuxiliary,
            handlers: restartGuard?.handlers(besides: handlers) ?? handlers
        )
        sentinels?.announceFailovers(to: client)
        return SingleServer(client: client, restartGuard)
    }
}
