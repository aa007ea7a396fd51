import DistributedLocksTesting
import NetworkTestSupport
import TestSupport

@testable import RedisLocks

/// What goes wrong with servers.
struct RedisServerTrouble {
    private let simulation: RedisSimulation
    private let redis: FakeRedis

    init(_ simulation: RedisSimulation) {
        self.simulation = simulation
        redis = simulation.redis
    }

    /// One of the servers that take writes.
    private var leader: FakeInstance? {
        redis.heads.count == 1 ? redis.leaders.first : simulation.choice(redis.leaders)
    }

    func make(_ trouble: RedisTrouble, lasting duration: Duration) {
        guard let leader else { return }
        switch trouble {
        case .restarts: restart(leader, keepingData: true, after: duration)
        case .losses where simulation.hasSnapshots: restartFromSnapshot(leader, after: duration)
        case .losses: restart(leader, keepingData: false, after: duration)
        case .failovers: failOver(leader, after: duration)
        case .lags: delay(replicaOf: leader, for: duration)
        case .refusals: refuse(leader, for: duration)
        case .evictions: evict(leader)
        case .clocks: setBack(leader, by: duration)
        default: maintain(leader)
        }
    }

    private func restart(_ server: FakeInstance, keepingData: Bool, after duration: Duration) {
        simulation.note("s\(server.index) is stopped\(keepingData ? "" : ", and loses its data")")
        if !keepingData { simulation.checker.serverIsEmptied() }
        redis.stop(server.index)
        simulation.after(duration) {
            guard !server.isRunning else { return }
            simulation.note("s\(server.index) runs again")
            redis.start(server.index, keepingData: keepingData)
            server.troubles.isLoading = simulation.chance(30)
            simulation.after(simulation.time(.zero...simulation.conditions.leaseTime / 4)) {
                server.troubles.isLoading = false
            }
        }
    }

    /// The server takes a snapshot now, and crashes later. Half of the time a failover follows its restart.
    private func restartFromSnapshot(_ server: FakeInstance, after duration: Duration) {
        guard redis.cluster.migration == nil else { return }
        simulation.note("s\(server.index) takes a snapshot")
        let snapshot = server.keyspace.snapshot()
        let taken = simulation.now
        let halfLease = simulation.conditions.leaseTime / 2
        simulation.after(simulation.time(.zero...halfLease)) {
            guard !simulation.isCalm, isLeader(server), simulation.migrationStart < taken else { return }
            simulation.note("s\(server.index) is stopped, and has only its snapshot")
            simulation.checker.serverIsRolledBack(to: taken)
            redis.stop(server.index)
            simulation.after(duration) {
                guard !server.isRunning else { return }
                simulation.note("s\(server.index) runs again")
                redis.start(server.index, keepingData: false, snapshot: snapshot)
                simulation.checker.snapshotIsLoaded(on: server)
                guard simulation.chance(50) else { return }
                simulation.after(simulation.time(.zero...halfLease)) {
                    if !simulation.isCalm, isLeader(server) { failOver(server, after: duration) }
                }
            }
        }
    }

    private func isLeader(_ server: FakeInstance) -> Bool { redis.leaders.contains { $0 === server } }

    /// The primary ends, the replica takes over, and the former primary becomes a replica of it.
    private func failOver(_ primary: FakeInstance, after duration: Duration) {
        // A migration that a failover interrupts has to be mended by hand.
        guard let replica = redis.replicas(of: primary).first, replica.isRunning, redis.cluster.migration == nil
        else { return }
        let isGraceful = simulation.chance(50)
        simulation.note(
            "s\(replica.index) takes over from s\(primary.index)\(isGraceful ? ", which is a replica now" : "")"
        )
        // Keys that have moved were confirmed by the replicas of their former primary only.
        let lacksMovedKeys = redis.options.topology == .cluster && !redis.replication[replica.index].pending.isEmpty
        if simulation.conditions.isReplicated, !lacksMovedKeys {
            simulation.checker.orderIsLost()
        } else {
            simulation.checker.locksMayBeLost()
            // Only the replicas of its former primary have confirmed the notes of a slot that has just moved.
            if lacksMovedKeys, simulation.migrationStart > 0 { simulation.checker.notesAreLost() }
        }
        if isGraceful, mayBeStale, simulation.chance(60) { return supersede(primary, by: replica, for: duration) }
        if isGraceful {
            redis.promote(replica.index)
            return redis.follow(primary.index, replica.index)
        }
        redis.stop(primary.index)
        let outage = simulation.chance(50) ? simulation.conditions.leaseTime / 20 : simulation.conditions.leaseTime
        simulation.after(simulation.time(.zero...outage)) {
            guard !primary.isRunning, replica.isRunning else { return }
            redis.promote(replica.index)
            simulation.note("s\(replica.index) is the primary")
            simulation.after(duration) { rejoin(primary, replica) }
        }
    }

    /// Whether a former primary that goes on taking writes can grant nothing.
    private var mayBeStale: Bool {
        redis.options.topology == .sentinel && simulation.conditions.isReplicated
            && !simulation.conditions.has(.foreigners)
    }

    /// The replica takes over, and the former primary learns of that only later.
    private func supersede(_ primary: FakeInstance, by replica: FakeInstance, for duration: Duration) {
        simulation.note("s\(primary.index) does not know that")
        redis.promote(replica.index)
        simulation.after(duration) {
            if primary.primary == nil, redis.heads == [replica.index] { redis.follow(primary.index, replica.index) }
        }
    }

    private func rejoin(_ server: FakeInstance, _ primary: FakeInstance) {
        guard !server.isRunning else { return }
        simulation.note("s\(server.index) runs again, as a replica")
        server.primary = primary.index
        redis.start(server.index, keepingData: false)
        redis.follow(server.index, primary.index)
    }

    private func delay(replicaOf leader: FakeInstance, for duration: Duration) {
        guard let replica = redis.members(of: redis.group(of: leader)).first(where: { $0.primary != nil }) else {
            return
        }
        let isHeld = simulation.chance(30)
        let most = simulation.conditions.leaseTime / 3
        let lag: FakeReplication.Lag = isHeld ? .held : .delay(simulation.time(.zero...most).nanoseconds)
        simulation.note("s\(replica.index) is late: \(lag)")
        redis.setLag(replica.index, lag)
        simulation.after(duration) {
            simulation.note("s\(replica.index) is in time again")
            redis.setLag(replica.index, .none)
        }
    }

    private func refuse(_ server: FakeInstance, for duration: Duration) {
        let kind = simulation.number(0...4)
        simulation.note("s\(server.index) has trouble of kind \(kind)")
        switch kind {
        case 0: redis.stall(server.index, true)
        case 1: server.troubles.isBusy = true
        case 2: server.troubles.isFull = true
        case 3: server.troubles.writeRefusal = "MISCONF Redis is configured to save RDB snapshots."
        default: server.troubles.isLoading = true
        }
        simulation.after(duration) {
            simulation.note("s\(server.index) is well again")
            cure(server)
        }
    }

    private func cure(_ server: FakeInstance) {
        server.troubles = FakeTroubles()
        if server.isStalled { redis.stall(server.index, false) }
    }

    /// Removes a key for lack of memory.
    private func evict(_ server: FakeInstance) {
        server.setClock()
        guard let key = simulation.choice(server.keyspace.keys) else { return }
        simulation.note("\(key.wordText) is evicted")
        if redis.options.canEvict { simulation.checker.locksMayBeLost() } else { simulation.checker.forgiveAll() }
        server.evict(key)
    }

    /// Tokens increase by the last one as long as no data is lost.
    private func setBack(_ server: FakeInstance, by duration: Duration) {
        guard simulation.conditions.setsClocksBack else { return }
        simulation.note("the clock of s\(server.index) is set back by \(duration)")
        // What has expired, and was not looked at since, would be back.
        for primary in redis.instances where primary.primary == nil {
            primary.setClock()
            primary.keyspace.dropExpired()
            primary.finish(nil)
        }
        simulation.checker.clockIsSetBack()
        for instance in redis.instances { instance.clockError -= duration.nanoseconds / 1_000 }
    }

    private func maintain(_ server: FakeInstance) {
        guard simulation.chance(60), let number = simulation.choice(server.connections.keys.sorted()) else {
            simulation.note("the scripts are forgotten")
            return server.forgetScripts()
        }
        simulation.note("connection \(number) is ended by an operator")
        _ = server.kill(number)
    }

    /// An operator deletes a key, or all of them.
    func deleteKeys() {
        guard let server = leader, !server.isStalled else { return }
        if simulation.chance(10) { return deleteAll() }
        server.setClock()
        simulation.checker.forgiveAll()
        if let name = simulation.choice(simulation.conditions.names) {
            simulation.note("an operator deletes \(name)")
            server.keyspace.remove(.init(word: name))
        }
        server.finish(nil)
    }

    /// An operator deletes all keys.
    func deleteAll() {
        guard let server = leader, !server.isStalled else { return }
        server.setClock()
        simulation.checker.serverIsEmptied()
        simulation.note("an operator deletes all keys")
        server.flushAll()
        server.finish(nil)
    }

    /// All servers run, and one of each replication group is its primary.
    func repair() {
        for server in redis.instances {
            cure(server)
            redis.setLag(server.index, .none)
        }
        for group in redis.heads.indices { repair(redis.members(of: group), leader: redis.leader(of: group)) }
    }

    private func repair(_ servers: [FakeInstance], leader: FakeInstance?) {
        let primaries = servers.filter { $0.primary == nil }
        if let leader {
            for server in servers where server !== leader && !server.isRunning { rejoin(server, leader) }
        } else if let primary = primaries.first(where: {
            redis.options.topology == .group || redis.heads.contains($0.index)
        }) {
            // Which of them was the last to lead is not asked: what that one has confirmed may be lost.
            if primaries.count > 1 { simulation.checker.forgiveAll() }
            redis.start(primary.index, keepingData: true)
            for server in servers where server !== primary && server.primary != primary.index {
                rejoin(server, primary)
            }
        }
    }
}
