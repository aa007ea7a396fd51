import DistributedLocks
import Logging
import NetworkSupport
import Synchronization

/// Finds the node of a Redis Cluster that has a hash slot. It keeps the slot map, and a client for each primary in use.
///
/// The map may be wrong. That does no harm, since a node carries out no request for a slot of another node. A seed
/// client reads the first map from the addresses of the URL; `SlotMapWatch` reads it again when it is in doubt. A
/// target is a node with its client and a random salt, by which waiters tell its messages from late ones of other
/// nodes.
final class ClusterRouter: SlotRouter {
    private struct State {
        var map: SlotMap?
        var targets: [HostAddress: RouteTarget] = [:]
        /// A cache of targets, with one entry for each run (range of slots) of the map. A change of the map empties it.
        var shortcuts: [RouteTarget?] = []
        /// The last connection to each node. A request may still be under way there when its client is replaced.
        var connections: [HostAddress: ServerConnection] = [:]
        /// When each primary was found to have replaced another one.
        var takeovers: [HostAddress: LeaseClock.Instant] = [:]
        /// The client for the first map, to the addresses of the URL. It stays until it has checked that these belong
        /// to one cluster.
        var seed: RedisClient?
        var hasBeenConnected = false
        var isClosed = false
    }

    /// How long a node may be silent, or without a connection, before the map is in doubt.
    private static let silenceTime = Duration.milliseconds(250)

    /// A cluster has no more nodes than this; a longer list is mostly of nodes that have gone.
    private static let mostNodes = 1_000

    let platform: ClientPlatform
    let watch: SlotMapWatch
    private let configuration: RedisConfiguration
    private let purpose: ConnectionPurpose
    private let events: RouterEvents
    private let grace: RestartGuard.Settings?
    private let timers: Timers
    private let state = Mutex(State())

    /// Makes a router that connects when it is first needed.
    init(
        _ configuration: RedisConfiguration,
        _ purpose: ConnectionPurpose,
        _ platform: ClientPlatform,
        _ events: RouterEvents,
        grace: RestartGuard.Settings? = nil
    ) {
        self.grace = grace
        self.configuration = configuration
        self.purpose = purpose
        self.platform = platform
        self.events = events
        timers = Timers(clock: platform.clock, executor: platform.executor)
        watch = SlotMapWatch(configuration, platform, timers)
        let owner = SlotMapWatch.Owner(
            candidates: { [weak self] in self?.candidates ?? [] },
            adopt: { [weak self] map in self?.changeMap { if $0 != nil { $0 = map } } },
            lacksConnection: { [weak self] in self?.unconnected.isEmpty == false }
        )
        watch.serve(owner)
    }

    var hasBeenConnected: Bool { state.withLock { $0.hasBeenConnected } }

    var isClosed: Bool { state.withLock { $0.isClosed } }

    /// The present slot map; `nil` before the first one.
    var map: SlotMap? { state.withLock { $0.map } }

    func takeover(by node: HostAddress) -> LeaseClock.Instant? { state.withLock { $0.takeovers[node] } }

    func isConnected(to node: HostAddress) -> Bool { state.withLock { $0.targets[node]?.client }?.isConnected == true }

    func target(for slot: Int) -> RouteTarget? {
        state.withLock { state in
            guard let place = state.map?.place(of: slot) else { return nil }
            if state.shortcuts[place] == nil, let primary = state.map?.runs[place].primary {
                state.shortcuts[place] = target(at: primary, &state)
            }
            return state.shortcuts[place]
        }
    }

    /// A node, whether or not the map gives it a slot.
    func target(at node: HostAddress) -> RouteTarget? { state.withLock { target(at: node, &$0) } }

    /// Which of the addresses that a node announces can be used.
    func announcements(of node: HostAddress?) -> AnnouncementRule {
        let client = state.withLock { state in node.flatMap { state.targets[$0]?.client } }
        return client?.current?.announcements
            ?? AnnouncementRule(
                allowsLoopback: node?.scope == .loopback,
                mapped: Set(configuration.mappedAddresses.keys)
            )
    }

    func connectedTarget(for slot: Int, _ wait: ConnectionWait) async throws -> RouteTarget {
        // A request that does not wait gives up at the first failure, so it asks one more node before that.
        var secondOpinion: LeaseClock.Instant? =
            switch wait {
            case .oneRound(let end), .usual(let end): end
            case .patient, .unlimited: nil
            }
        while true {
            try await awaitMap(wait)
            let target = target(for: slot)
            do {
                guard let target else { throw noPrimary(for: slot) }
                _ = try await target.client.connection(wait)
                return target
            } catch LockError.closed where !isClosed {
                // The node has lost slots, so `changeMap` has closed its client. Retry with the new map.
            } catch {
                guard let end = secondOpinion.take(), await findsPrimary(of: slot, otherThan: target?.node, until: end)
                else { throw Task.isCancelled ? RequestFailure.cancelled : error }
            }
        }
    }

    /// Reads the map again after its primary for a slot has failed: the node that gave the map may be wrong.
    func findsPrimary(of slot: Int, otherThan failed: HostAddress?, until deadline: LeaseClock.Instant) async -> Bool {
        await readMap(suspect: failed, until: deadline)
        return state.withLock { $0.map?.primary(of: slot) }.map { $0 != failed } ?? false
    }

    func slotsOfAllServers(until deadline: LeaseClock.Instant) async throws -> [Int] {
        // No redirection would show a primary that an old map lacks.
        await readMap(suspect: nil, until: deadline)
        try await awaitMap(.usual(until: deadline))
        // Without any primary, the request for a slot says so.
        let slots = state.withLock { $0.map?.firstSlots.map(\.slot) } ?? []
        return slots.isEmpty ? [0] : slots
    }

    func close() {
        let former = state.withLock { state in
            defer { state = State(hasBeenConnected: state.hasBeenConnected, isClosed: true) }
            return state
        }
        watch.serve(nil)
        timers.close()
        former.seed?.close()
        for target in Self.inOrder(former.targets) { target.client.close() }
    }

    /// Changes the map, and reports the slots that have another primary now.
    ///
    /// The client of a node without slots is closed, and so is one without a connection that has lost slots. The
    /// requests that wait for these clients are then routed again by the new map.
    func changeMap(_ change: (inout SlotMap?) -> Void) {
        let changed = state.withLock { state -> (old: SlotMap?, new: SlotMap, unneeded: [RedisClient])? in
            let old = state.map
            if !state.isClosed { change(&state.map) }
            guard let new = state.map else { return nil }
            state.shortcuts = Array(repeating: nil, count: new.runs.count)
            let primaries = Set(new.primaries)
            let losers = old?.primaries(withSlotsMissingIn: new) ?? []
            let gainers = old.map(new.primaries(withSlotsMissingIn:)) ?? []
            // The first slot that is resharded to a new node looks like a failover too.
            let newcomers = gainers.subtracting(old?.primaries ?? [])
            state.takeovers = state.takeovers.filter { primaries.contains($0.key) }
            for node in newcomers { state.takeovers[node] = platform.clock.now }
            var unneeded: [RedisClient] = []
            for target in Self.inOrder(state.targets) {
                guard let node = target.node else { continue }
                if !primaries.contains(node) || losers.contains(node) && target.client.current == nil {
                    unneeded.append(target.client)
                    state.targets[node] = nil
                } else if gainers.contains(node) {
                    state.targets[node] = RouteTarget(
                        client: target.client,
                        target.restartGuard,
                        node: node,
                        salt: platform.random.next()
                    )
                }
            }
            return (losers.isEmpty && gainers.isEmpty ? nil : old, new, unneeded)
        }
        guard let (old, new, unneeded) = changed else { return }
        for client in unneeded { client.close() }
        guard let old else { return }
        platform.logger.debug("Hash slots have moved")
        events.onChange { old.primary(of: $0) != new.primary(of: $0) }
    }
}

extension ClusterRouter {
    /// The primaries that are in use, and have no connection.
    private var unconnected: [HostAddress] {
        state.withLock { $0.targets.filter { $0.value.client.current == nil }.map(\.key) }
    }

    /// The nodes that can be asked for a new map.
    private var candidates: [HostAddress] {
        let unconnected = unconnected
        return state.withLock { $0.map?.nodes ?? [] }.filter { !unconnected.contains($0) }
    }

    private static func inOrder(_ targets: [HostAddress: RouteTarget]) -> [RouteTarget] {
        targets.sorted { ($0.key.host, $0.key.port) < ($1.key.host, $1.key.port) }.map(\.value)
    }

    private func noPrimary(for slot: Int) -> any Error {
        guard !isClosed else { return LockError.closed(store: configuration.label) }
        watch.scheduleCheck()
        if state.withLock({ $0.map?.hasUnknownEndpoint == true }) { return RESPError.unknownEndpoint }
        return RESPError(code: "CLUSTERDOWN", message: "No primary is known for the hash slot \(slot)")
    }

    /// Waits until a map that is there has been read again, or could not be read.
    private func readMap(suspect: HostAddress?, until deadline: LeaseClock.Instant) async {
        guard state.withLock({ $0.map != nil }), platform.clock.now < deadline,
            let read = watch.scheduleCheck(suspect: suspect)
        else { return }
        let waiter = read.enter()
        let ticket = timers.schedule(at: deadline) { read.giveUp(waiter) }
        defer { timers.cancel(ticket) }
        await withTaskCancellationHandler {
            _ = await read.value(for: waiter)
        } onCancel: {
            read.giveUp(waiter)
        }
    }

    /// Waits for the first map, as for the first connection to a server.
    func awaitMap(_ wait: ConnectionWait) async throws {
        let seed = try state.withLock { state throws(LockError) -> RedisClient? in
            guard !state.isClosed else { throw .closed(store: configuration.label) }
            guard state.map == nil else { return nil }
            if state.seed == nil { state.seed = makeSeed() }
            return state.seed
        }
        do {
            _ = try await seed?.connection(wait)
        } catch LockError.closed where !isClosed {
            // The seed was closed, since the map has come.
        }
    }

    private func makeSeed() -> RedisClient {
        let handlers = RedisClient.Handlers(
            onConnect: { [weak self] profile in
                guard case .host(let node) = profile.server else { return }
                self?.changeMap { $0 = SlotMap(profile.slots, from: node.host, profile.announcements) }
            },
            onSurveyed: { [weak self] in self?.seedsCompared(isUnited: $0) }
        )
        return RedisClient(
            configuration,
            to: configuration.serverNames,
            for: .slotMap,
            on: platform,
            followsLogin: purpose.isAuxiliary,
            handlers: handlers
        )
    }

    /// If a host of the URL turns out to be in another cluster, no node is used until the seed accepts a map again.
    private func seedsCompared(isUnited: Bool) {
        let unneeded = state.withLock { state -> [RedisClient] in
            guard !isUnited else { return [state.seed.take()].compactMap(\.self) }
            defer { (state.map, state.targets, state.shortcuts) = (nil, [:], []) }
            return Self.inOrder(state.targets).map(\.client)
        }
        for client in unneeded { client.close() }
    }

    private func mark(of node: HostAddress, skipping count: Int) -> KeyBytes? {
        guard let map, let slot = SlotMap.markSlot(skipping: count, among: { map.primary(of: $0) == node }) else {
            return nil
        }
        return LockKeys.serverMark(prefix: configuration.keyPrefix, slot: slot)
    }

    /// The client of a node, which begins to connect when it is made.
    private func target(at node: HostAddress, _ state: inout State) -> RouteTarget? {
        guard !state.isClosed, state.targets[node] == nil else { return state.targets[node] }
        var handlers = events.handlers { [weak self] slot in self?.state.withLock { $0.map?.primary(of: slot) } == node
        }
        handlers.onConnect = { [weak self, onConnect = handlers.onConnect] profile in
            self?.state.withLock { state in
                state.hasBeenConnected = true
                if state.connections.count > Self.mostNodes { state.connections = [:] }
                state.connections[node] = profile.connection
            }
            onConnect(profile)
        }
        handlers.silenceHandler = (Self.silenceTime, { [weak watch] in watch?.scheduleCheck(suspect: node) })
        let restartGuard = grace.map { RestartGuard($0) { [weak self] in self?.mark(of: node, skipping: $0) } }
        let client = RedisClient(
            configuration,
            to: [.host(node)],
            for: purpose,
            on: platform,
            after: state.connections[node],
            followsLogin: true,
            handlers: restartGuard?.handlers(besides: handlers) ?? handlers
        )
        client.start()
        timers.schedule(at: platform.clock.now.advanced(by: Self.silenceTime)) { [weak self] in
            if self?.unconnected.contains(node) == true { self?.watch.scheduleCheck(suspect: node) }
        }
        state.targets[node] = RouteTarget(client: client, restartGuard, node: node, salt: platform.random.next())
        return state.targets[node]
    }
}
