import DistributedLocks
import DistributedLocksTesting
import NIOCore
import NetworkTestSupport
import TestSupport

/// Redis servers without I/O, in a time that is set from outside: primaries, their replicas, and sentinels. They run
/// the real scripts on a real Lua, and send the bytes that real servers would send.
final class FakeRedis {
    let options: FakeOptions
    let commands: [String: FakeCommand]
    /// One Lua for all servers, and what it has compiled: compiling takes a simulation longer than running.
    let lua: FakeLua
    var functions: [String: Int32] = [:]
    /// The present, in nanoseconds.
    private(set) var now: Int64 = 0
    private(set) var instances: [FakeInstance] = []
    /// What happens to single commands that are still to come.
    var faults: [FakeFault] = []
    /// The commands with which connections end.
    var cuts = SimulatedCuts()
    /// Called for each command before it is carried out.
    var onCommand: (([[UInt8]], FakeConnection) -> Void)?
    /// Sees each reply, and may change it: for tests that watch, and for deliberate mistakes.
    var tampering: ((FakeReply, [[UInt8]], FakeConnection) -> FakeReply)?
    /// What the servers have done so far.
    var work = FakeWork()
    private var outputs: [SimulatedOutput] = []
    private var connections: [Int: FakeConnection] = [:]
    private(set) var lastConnection = 0
    var replication: [FakeReplication]
    private var lastHistory = 0
    /// The server of each replication group that has become a primary last.
    var heads: [Int]
    var promotions = 0
    var cluster = FakeCluster()
    /// Called when a replica has become a primary.
    var onPromotion: ((FakeInstance) -> Void)?
    /// Called with each message that a client of a cluster publishes, its channel, and the node.
    var onPublish: (([UInt8], [UInt8], FakeInstance) -> Void)?

    init(_ options: FakeOptions = FakeOptions()) {
        self.options = options
        commands = FakeCommand.all()
        lua = FakeLua(options.lua)
        replication = Array(repeating: FakeReplication(), count: options.servers)
        heads = options.topology == .cluster ? [0, 1] : [0]
        for index in 0..<options.servers {
            let instance = FakeInstance(self, index: index)
            instances.append(instance)
            if options.topology == .sentinel, index > 1 {
                instance.sentinel = FakeSentinel()
            } else if !heads.contains(index) {
                instance.primary = group(of: instance)
            }
        }
        let history = makeHistory()
        for instance in instances { instance.history.current = history }
    }

    var sentinels: [FakeInstance] { instances.filter { $0.sentinel != nil } }

    /// The number of the replication group of a server with data.
    func group(of server: FakeInstance) -> Int { server.index % heads.count }

    /// The servers of a replication group.
    func members(of group: Int) -> [FakeInstance] {
        instances.filter { $0.sentinel == nil && self.group(of: $0) == group }
    }

    /// The server of a replication group that takes writes. Of several, it is the one that the topology names; without
    /// a topology it is the first one.
    func leader(of group: Int) -> FakeInstance? {
        if options.topology == .group { return instances.first { $0.takesWrites } }
        let head = instances[heads[group]]
        return head.takesWrites ? head : nil
    }

    /// The server that takes writes for the key of a lock.
    func leader(for name: String) -> FakeInstance? { leader(ofQuarter: FakeCluster.quarter(of: .init(word: name))) }

    /// The server that takes writes for a quarter of the hash slots.
    func leader(ofQuarter quarter: Int) -> FakeInstance? {
        leader(of: options.topology == .cluster ? cluster.owners[quarter] : 0)
    }

    /// The servers that take writes.
    var leaders: [FakeInstance] { heads.indices.compactMap(leader(of:)) }

    /// The identifier of a history that no server has had.
    func makeHistory() -> String {
        lastHistory += 1
        return SHA1.hexadecimal(.init(word: "history \(lastHistory)"))
    }

    // MARK: For servers

    func send(_ reply: FakeReply, to connection: FakeConnection) {
        var bytes = ByteBuffer()
        reply.write(version: connection.version, into: &bytes)
        guard bytes.readableBytes > 0 else { return }
        work.sentBytes += bytes.readableBytes
        outputs.append(SimulatedOutput(connection: connection.number, kind: .bytes(bytes)))
    }

    func closed(_ connection: FakeConnection) {
        connections[connection.number] = nil
        outputs.append(SimulatedOutput(connection: connection.number, kind: .closed))
    }

    func takeFault(_ words: [[UInt8]]) -> FakeFault? {
        guard let index = faults.firstIndex(where: { $0.fits(words) }) else { return nil }
        return faults.remove(at: index)
    }

    func tamper(_ reply: FakeReply, _ words: [[UInt8]], _ connection: FakeConnection) -> FakeReply {
        tampering?(reply, words, connection) ?? reply
    }

    // MARK: Time

    /// Lets time pass, for one thing after the other.
    func advance(to instant: LeaseClock.Instant) {
        let end = instant.offset.nanoseconds
        for _ in 0..<100_000 {
            guard let next = wake, next <= end else { break }
            now = max(now, next)
            doWhatIsDue()
        }
        now = max(now, end)
    }

    private func doWhatIsDue() {
        for instance in instances { instance.dropExpired() }
        applyBatches()
        for instance in instances { instance.endWaits() }
    }

    /// When there is something to do, in nanoseconds.
    private var wake: Int64? {
        var next = Int64.max
        for instance in instances where instance.isRunning && !instance.isStalled {
            next = min(next, nextExpiry(instance) ?? .max, nextBatch(of: instance) ?? .max)
            guard instance.hasWaits else { continue }
            for connection in instance.connections.values { next = min(next, connection.wait?.until ?? .max) }
        }
        return next < .max ? max(next, now) : nil
    }

    /// Keys go in the next tenth of a second of the server after they have expired, if no client asks for them before.
    private func nextExpiry(_ instance: FakeInstance) -> Int64? {
        guard instance.primary == nil, let next = instance.keyspace.nextExpiry else { return nil }
        let time = (next * 1_000 - instance.clockError - options.start) * 1_000
        let turn: Int64 = 100_000_000
        return (max(0, time) + turn - 1) / turn * turn
    }
}

extension FakeRedis: SimulatedServers {
    var nextWake: LeaseClock.Instant? { wake.map { LeaseClock.Instant(offset: .nanoseconds($0)) } }

    func connect(to server: Int) -> Int? {
        guard instances.indices.contains(server), instances[server].isRunning else { return nil }
        lastConnection += 1
        let connection = FakeConnection(number: lastConnection, server: server)
        connections[lastConnection] = connection
        instances[server].connections[lastConnection] = connection
        return lastConnection
    }

    func receive(_ bytes: ByteBuffer, on connection: Int, at instant: LeaseClock.Instant) {
        advance(to: instant)
        guard let connection = connections[connection] else { return }
        instances[connection.server].receive(bytes, connection)
        for instance in instances { instance.endWaits() }
    }

    func clientClosed(_ connection: Int) {
        guard let connection = connections.removeValue(forKey: connection) else { return }
        instances[connection.server].connections[connection.number] = nil
    }

    func takeOutputs() -> [SimulatedOutput] {
        defer { outputs = [] }
        return outputs
    }
}
