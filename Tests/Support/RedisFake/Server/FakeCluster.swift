import Synchronization
import TestSupport

@testable import RedisLocks

/// The shared state of a simulated Redis Cluster. Its nodes redirect and refuse commands as real ones do, so that the
/// client's routing can be tested.
///
/// The hash slots form four quarters, and a quarter migrates as a whole. Each belongs to one of two replication groups
/// (a primary with its replicas). Nodes are known by their index, and `FakeRedis.heads` has that of each group's
/// primary.
struct FakeCluster {
    /// The replication group of each quarter.
    var owners = [0, 0, 1, 1]
    /// The quarter whose keys are on their way to another group.
    var migration: (quarter: Int, to: Int)?
    /// For each quarter, the number of the newest connection when the quarter came to its group. The checker tells by
    /// it whether a connection is older than the move.
    var arrivals = [0, 0, 0, 0]
    /// For each node with a stale slot map, the primaries of the quarters according to that map.
    var oldViews: [Int: [Int]] = [:]
    /// The nodes that answer CLUSTERDOWN.
    var down: Set<Int> = []

    static let quarterSize = HashSlot.all.count / 4

    private static let slots = Mutex<[String: Int]>([:])

    /// The hash slot of a key. It is cached, since every command of a script checks its keys.
    static func slot(of key: [UInt8]) -> Int {
        guard let text = String(validating: key, as: Unicode.ASCII.self) else { return HashSlot.of(key) }
        if let slot = slots.withLock({ $0[text] }) { return slot }
        let slot = HashSlot.of(key)
        slots.withLock { $0[text] = slot }
        return slot
    }

    static func quarter(of key: [UInt8]) -> Int { slot(of: key) / quarterSize }
}

extension FakeRedis {
    /// The primary of each quarter.
    var view: [Int] { cluster.owners.map { heads[$0] } }

    /// The primaries of the quarters, as a node believes.
    func view(of node: FakeInstance) -> [Int] { cluster.owners.indices.map { primary(ofQuarter: $0, seenBy: node) } }

    /// The primary of a quarter in a node's slot map. Even a stale map is right about whether the node itself serves
    /// it.
    fileprivate func primary(ofQuarter quarter: Int, seenBy node: FakeInstance) -> Int {
        let actual = heads[cluster.owners[quarter]]
        let believed = cluster.oldViews[node.index]?[quarter] ?? actual
        return actual == node.index || believed == node.index ? actual : believed
    }

    /// A primary and its replicas. A node that has missed a failover still lists the new primary as a replica.
    fileprivate func shard(of primary: Int) -> [Int] {
        let members = [primary] + replicas(of: instances[primary]).map(\.index)
        let head = heads[group(of: instances[primary])]
        return members.contains(head) ? members : members + [head]
    }

    /// The server that has a key: the given one, unless the key has been moved away from there.
    func place(of key: [UInt8], at server: FakeInstance) -> FakeInstance {
        guard let (quarter, group) = cluster.migration, quarter == FakeCluster.quarter(of: key),
            server.index == view[quarter], server.keyspace.peek(key) == nil
        else { return server }
        instances[heads[group]].setClock()
        return instances[heads[group]]
    }

    /// Moves one key of the migration, or ends the migration. Nothing happens while one of the two nodes is away.
    func migrateKey() {
        guard let (quarter, group) = cluster.migration else { return }
        let (source, target) = (instances[view[quarter]], instances[heads[group]])
        guard [source, target].allSatisfy({ $0.isRunning && !$0.isStalled }) else { return }
        for node in [source, target] { node.setClock() }
        guard let key = source.keyspace.keys.first(where: { FakeCluster.quarter(of: $0) == quarter }),
            let entry = source.keyspace.peek(key)
        else {
            (cluster.owners[quarter], cluster.migration) = (group, nil)
            cluster.arrivals[quarter] = lastConnection
            return
        }
        target.keyspace.put(key, entry)
        source.keyspace.remove(key)
        for node in [source, target] { node.finish(nil) }
    }
}

extension FakeInstance {
    /// Refuses a command whose keys this node must not serve, as `getNodeByQuery` of a real server does.
    func checkSlot(of keys: [[UInt8]], isAsking: Bool) throws(FakeRefusal) {
        guard redis.options.topology == .cluster, let slot = keys.first.map(FakeCluster.slot) else { return }
        guard keys.dropFirst().allSatisfy({ FakeCluster.slot(of: $0) == slot }) else {
            throw FakeRefusal("CROSSSLOT Keys in request")
        }
        guard !redis.cluster.down.contains(index) else { throw FakeRefusal("CLUSTERDOWN The cluster is down") }
        let quarter = slot / FakeCluster.quarterSize
        let owner = redis.primary(ofQuarter: quarter, seenBy: self)
        let target = redis.cluster.migration.flatMap { $0.quarter == quarter ? redis.heads[$0.to] : nil }
        let missing = target == nil ? 0 : keys.count { keyspace.peek($0) == nil }
        let later = FakeRefusal("TRYAGAIN Multiple keys request during rehashing of slot")
        if owner == index, let target, missing > 0 {
            throw missing < keys.count ? later : FakeRefusal("ASK \(slot) s\(target):6379")
        } else if target == index, isAsking {
            if missing > 0, Set(keys).count > 1 { throw later }
        } else if owner != index {
            throw FakeRefusal("MOVED \(slot) s\(owner):6379")
        }
    }
}

extension FakeCommand {
    /// Commands of a cluster.
    static var cluster: [FakeCommand] {
        [
            FakeCommand("asking", 1, .notInScripts) { call in
                call.connection.isAsking = true
                return .ok
            },
            FakeCommand("cluster", 2, [.whileLoading, .notInScripts]) { call in
                let (redis, node) = (call.instance.redis, call.instance)
                let state = redis.cluster.down.contains(node.index) ? "fail" : "ok"
                guard call.option(1) == "slots" else { return .text("cluster_state:\(state)\r\n") }
                return .array(
                    redis.view(of: node).enumerated().map { quarter, primary in
                        let first = Int64(quarter * FakeCluster.quarterSize)
                        let members = redis.shard(of: primary)
                        let slots: [FakeReply] = [
                            .integer(first), .integer(first + Int64(FakeCluster.quarterSize) - 1),
                        ]
                        return .array(
                            slots + members.map { .array([.text("s\($0)"), .integer(6_379), .text("id\($0)")]) }
                        )
                    }
                )
            },
        ]
    }
}
