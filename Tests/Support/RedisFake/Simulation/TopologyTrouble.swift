import DistributedLocksTesting
import NetworkTestSupport
import TestSupport

/// The faults that a simulation injects into Redis Sentinel and Cluster, besides those of each replication group (a
/// primary with its replicas).
enum TopologyTrouble: String, SimulatedTrouble {
    /// Sentinels are stopped, frozen, or in TILT mode.
    case sentinels
    /// Slots move, key by key.
    case reshards
    /// Nodes of a cluster have stale slot maps, or answer CLUSTERDOWN.
    case gossip
    /// Published messages reach the other nodes of a cluster late.
    case bus

    /// The fault comes about twice in this many lease times.
    var rarity: Int { self == .sentinels || self == .gossip ? 2 : 1 }
}

/// Injects these faults, with the simulation's seeded randomness. Each fault ends after a while, so that waiters can be
/// served in the end.
///
/// `chance` takes a percentage. The fake cluster has two groups, whose primaries are `heads`, and moves a quarter of
/// its slots at a time.
struct TopologyChaos {
    let simulation: RedisSimulation

    private var redis: FakeRedis { simulation.redis }

    func make(_ trouble: TopologyTrouble) {
        switch (trouble, redis.options.topology) {
        case (.sentinels, .sentinel): if let sentinel = simulation.choice(redis.sentinels) { disturb(sentinel) }
        case (.reshards, .cluster): reshard()
        case (.gossip, .cluster): if let node = simulation.choice(redis.instances) { confuse(node) }
        default: break
        }
    }

    /// A replica has taken over. Each sentinel learns of that in its own time; in one run of three from an operator.
    func announceFailover() {
        for sentinel in redis.sentinels {
            sentinel.sentinel?.hasOperator = simulation.plannedRun.seed % 3 == 2
            simulation.after(simulation.time(.zero...simulation.conditions.leaseTime / 4)) {
                if sentinel.isRunning, !sentinel.isStalled { sentinel.learnPrimary() }
            }
        }
    }

    /// A node of a cluster has published a message: all other nodes get a copy.
    func copy(_ text: [UInt8], on channel: [UInt8], from origin: FakeInstance) {
        let isLate = simulation.plannedRun.troubles.contains(TopologyTrouble.bus.rawValue) && simulation.chance(50)
        let longest = isLate ? simulation.conditions.leaseTime * 3 : simulation.conditions.latency
        for node in redis.instances where node !== origin {
            simulation.after(simulation.time(.zero...longest)) {
                if node.isRunning, !node.isStalled { _ = node.publish(text, on: channel) }
            }
        }
    }

    /// Ends all faults of sentinels and slot maps. A migration ends by itself.
    func repair() {
        (redis.cluster.oldViews, redis.cluster.down) = ([:], [])
        redis.sentinels.forEach(cure)
    }

    private func disturb(_ sentinel: FakeInstance) {
        let kind = simulation.number(0...2)
        simulation.note("the sentinel s\(sentinel.index) has trouble of kind \(kind)")
        switch kind {
        case 0: redis.stop(sentinel.index)
        case 1: redis.stall(sentinel.index, true)
        default: sentinel.sentinel?.isTilted = true
        }
        simulation.after(simulation.faultDuration()) { cure(sentinel) }
    }

    /// Ends the fault of a sentinel. The sentinel reports the primary that it knew, until it learns the current one.
    private func cure(_ sentinel: FakeInstance) {
        sentinel.isRunning = true
        sentinel.sentinel?.isTilted = false
        redis.stall(sentinel.index, false)
        simulation.after(simulation.time(.zero...simulation.conditions.leaseTime / 4)) { sentinel.learnPrimary() }
    }

    private func reshard() {
        // No slot moves soon after a loss of data, as docs/stores/redis-failures.md asks of operators.
        guard !simulation.hasRecentLoss else { return }
        guard redis.cluster.migration == nil, redis.leaders.count == redis.heads.count,
            let name = simulation.choice(simulation.conditions.names + ["once"])
        else { return }
        let quarter = FakeCluster.quarter(of: .init(word: name))
        let group = 1 - redis.cluster.owners[quarter]
        let isAtomic = simulation.chance(40)
        simulation.note("the slot of \(name) moves to s\(redis.heads[group])\(isAtomic ? ", at once" : "")")
        // A replica that has taken over may still have keys that its primary had moved away.
        let target = redis.instances[redis.heads[group]]
        for key in target.keyspace.keys where FakeCluster.quarter(of: key) == quarter { target.drop(key) }
        redis.cluster.migration = (quarter, group)
        simulation.migrationStart = simulation.now
        for _ in 0..<(isAtomic ? 20 : 0) { redis.migrateKey() }
        goOnMigrating(pace: simulation.chance(70) ? simulation.conditions.latency : simulation.conditions.leaseTime / 3)
    }

    private func goOnMigrating(pace: Duration) {
        guard redis.cluster.migration != nil else { return simulation.slotHasMoved() }
        simulation.after(simulation.time(pace / 4...pace)) {
            if simulation.migrationDelay == .zero { redis.migrateKey() }
            goOnMigrating(pace: pace)
        }
    }

    private func confuse(_ node: FakeInstance) {
        let isDown = simulation.chance(40)
        simulation.note("s\(node.index) \(isDown ? "calls the cluster down" : "keeps an old slot map")")
        redis.cluster.oldViews[node.index] = redis.view(of: node)
        if isDown { redis.cluster.down.insert(node.index) }
        simulation.after(simulation.faultDuration()) {
            redis.cluster.oldViews[node.index] = nil
            redis.cluster.down.remove(node.index)
        }
    }
}
