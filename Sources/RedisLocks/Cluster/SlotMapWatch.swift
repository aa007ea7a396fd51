import DistributedLocks
import NetworkSupport
import Synchronization

/// Reads the slot map of a cluster again and again, for as long as there is a doubt about it. Otherwise it has no
/// connection, and asks nothing.
///
/// A failover is announced to no client, and a dead primary cannot redirect. So the other nodes have to be asked.
final class SlotMapWatch: Sendable {
    /// What the watch needs from the router.
    struct Owner: Sendable {
        /// The nodes that may be asked.
        var candidates: @Sendable () -> [HostAddress] = { [] }
        /// Takes a map that has been read.
        var adopt: @Sendable (SlotMap) -> Void = { _ in }
        /// Whether a primary that is in use has no connection.
        var lacksConnection: @Sendable () -> Bool = { false }
    }

    private struct State {
        var owner: Owner?
        var isDoubted = false
        /// How often the map has been read since the doubt began; `nil` while the watch rests.
        var reads: Int?
        /// The node that was silent last.
        var suspect: HostAddress?
        var scout: RedisClient?
        /// Opens at the end of the next read that begins.
        var nextRead = Latch<Void>()
    }

    /// The longest pause between reads, and the same once a doubt has lasted for about a minute.
    private static let pause = Duration.milliseconds(300)
    private static let latePause = Duration.seconds(3)
    private static let promptReads = 250
    /// How often one node is asked: it may be cut off from the others.
    private static let readsPerNode = 8
    private static let nodesPerScout = 5

    private let configuration: RedisConfiguration
    private let platform: ClientPlatform
    private let timers: Timers
    private let tasks: BackgroundTasks
    private let state = Mutex(State())

    /// Makes a watch that rests.
    init(_ configuration: RedisConfiguration, _ platform: ClientPlatform, _ timers: Timers) {
        self.configuration = configuration
        self.platform = platform
        self.timers = timers
        tasks = platform.tasks
    }

    /// Sets the owner; `nil` ends the watch.
    func serve(_ owner: Owner?) {
        let (scout, nextRead) = state.withLock { state in
            defer { state = State(owner: owner) }
            return (state.scout, state.nextRead)
        }
        scout?.close()
        nextRead.open(())
    }

    /// Schedules a read of the map, from a node other than the suspect.
    ///
    /// - Returns: A latch that opens when the map has been read, or could not be read; `nil` if the watch has ended.
    @discardableResult
    func scheduleCheck(suspect: HostAddress? = nil) -> Latch<Void>? {
        let (begins, nextRead) = state.withLock { state in
            guard state.owner != nil else { return (false, Latch<Void>?.none) }
            defer { state.reads = state.reads ?? 0 }
            state.isDoubted = true
            state.suspect = suspect ?? state.suspect
            return (state.reads == nil, state.nextRead)
        }
        if begins { tasks.start { await self.read() } }
        return nextRead
    }

    private func read() async {
        let (owner, done) = state.withLock { state in
            defer { (state.isDoubted, state.nextRead) = (false, Latch()) }
            return (state.owner, state.nextRead)
        }
        defer { done.open(()) }
        guard let owner, let scout = scout(among: owner.candidates()) else { return }
        var (answer, isDenied): ((map: SlotMap, isUp: Bool)?, _) = (nil, false)
        do { answer = try await ask(scout) } catch LockError.denied { isDenied = true } catch {}
        // A node that calls the cluster down may be cut off from the majority, and then has an old map.
        if let answer, answer.isUp { owner.adopt(answer.map) }
        let reads = state.withLock { state in
            let reads = (state.reads ?? 0) + 1
            // A new scout would forget its backoff, and log in at once.
            if !isDenied, answer?.isUp != true || reads.isMultiple(of: Self.readsPerNode) {
                state.scout.take()?.close()
            }
            state.reads = reads
            return reads
        }
        let longest = reads < Self.promptReads ? Self.pause : Self.latePause
        let due = platform.clock.now.advanced(by: longest / 2 + platform.random.jitter(upTo: longest / 2))
        timers.schedule(at: due) { [weak self] in self?.pauseEnded(lacksConnection: owner.lacksConnection()) }
    }

    private func pauseEnded(lacksConnection: Bool) {
        let goesOn = state.withLock { state in
            if state.isDoubted || lacksConnection { return true }
            state.scout.take()?.close()
            (state.reads, state.suspect) = (nil, nil)
            return false
        }
        if goesOn { tasks.start { await self.read() } }
    }

    /// The client for the questions: to a few of the known nodes, beginning at random, or else to those of the URL.
    private func scout(among candidates: [HostAddress]) -> RedisClient? {
        state.withLock { state in
            guard state.owner != nil, state.scout == nil else { return state.scout }
            let known = candidates.filter { $0 != state.suspect }.map(ServerName.host)
            let nodes = known.isEmpty ? configuration.serverNames : known
            let start = Int(platform.random.next() % UInt64(nodes.count))
            let chosen = Array((nodes[start...] + nodes[..<start]).prefix(Self.nodesPerScout))
            let names = chosen + configuration.serverNames.filter { !chosen.contains($0) }
            state.scout = RedisClient(configuration, to: names, for: .commands, on: platform)
            return state.scout
        }
    }

    private func ask(_ scout: RedisClient) async throws -> (map: SlotMap, isUp: Bool)? {
        let clock = platform.clock
        let connection = try await scout.connection(
            .oneRound(until: clock.now.advanced(by: configuration.connectTimeout))
        )
        let replies = try await connection.replies(
            to: [RedisCommand("CLUSTER", "SLOTS"), RedisCommand("CLUSTER", "INFO")],
            at: clock.now,
            until: clock.now.advanced(by: configuration.requestTimeout)
        )
        guard replies.count == 2, case .host(let node) = connection.server else { return nil }
        let map = SlotMap(replies[0], from: node.host, connection.announcements)
        // A node that has left the cluster knows no slots.
        return (map, !map.runs.isEmpty && replies[1].text?.contains("cluster_state:fail") != true)
    }
}
