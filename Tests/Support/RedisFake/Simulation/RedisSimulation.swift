import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport

@testable import RedisLocks

/// Processes that use the real store on simulated servers, and all that can go wrong with it.
final class RedisSimulation: StoreSimulation, SeededSimulation {
    let setup: SimulationPlan<RedisConditions>
    let redis: FakeRedis
    private lazy var ownChecker = RedisChecker(self)
    /// The marks of the restart grace that requests have named.
    private var marks: Set<[UInt8]> = []
    /// When a slot last began to move.
    var migrationStart: Int64 = 0

    init(_ plan: SimulationPlan<RedisConditions>, isTraced: Bool) {
        setup = plan
        redis = FakeRedis(plan.conditions.servers)
        super.init(redis, plan, isTraced: isTraced)
    }

    override var checker: RedisChecker { ownChecker }

    /// Whether a server that loses data returns with a snapshot. It is not drawn, so that recorded seeds keep their
    /// runs.
    var hasSnapshots: Bool { flaw == nil && plannedRun.seed % 5 == 4 }

    /// When a server crashed that had only a snapshot, if the holders that it has lost may still work.
    var recentRollback: Int64? {
        guard let grace = conditions.restartGrace, let crash = checker.lastRollback else { return nil }
        return now - crash <= grace.nanoseconds ? crash : nil
    }

    override func addProcess() { _ = RedisProcess(self) }

    override func beginTroubles() {
        plan { RedisChaos(simulation: self).make($0) }
        plan { TopologyChaos(simulation: self).make($0) }
    }

    override func repair() {
        redis.faults = []
        RedisServerTrouble(self).repair()
        TopologyChaos(simulation: self).repair()
    }

    /// A clock that is set back makes all leases so much longer.
    override var aftermath: Duration { .microseconds(-redis.instances[0].clockError) + migrationDelay }

    /// As docs/stores/redis-failures.md asks: after a loss of data, an operator waits for the grace before finishing
    /// the move of a slot. Its mark may be on the other node.
    var migrationDelay: Duration {
        guard redis.cluster.migration != nil, let grace = conditions.restartGrace,
            let loss = checker.lastEmptying, loss >= migrationStart
        else { return .zero }
        return max(grace - .nanoseconds(now - loss), .zero)
    }

    /// A half-moved slot refuses requests. So if its move outlasts the storm, the faults end with it.
    func slotHasMoved() {
        note("the slot has moved")
        if isCalm { recordEndOfFaults() }
    }

    /// Long ones are renewed several times.
    override func longestHold() -> Duration {
        let ttl = conditions.leaseTime
        return chance(70) ? ttl / 5 : chance(60) ? ttl : ttl * 4
    }

    /// The first lock is one of readers and writers, the second one also a semaphore.
    override func nextMode(of name: String) -> LockMode {
        guard conditions.isMixed, chance(70) else { return .exclusive }
        return name == conditions.names[0] ? .shared : .permit(of: 2)
    }

    override func keepsNext() -> Bool { chance(4) }

    override func run() {
        redis.onCommand = { [unowned self] words, connection in
            provideMark(for: words)
            checker.serving(words, connection)
        }
        redis.tampering = { [unowned self] reply, words, _ in self.reply(to: words, reply) }
        redis.onPromotion = { [unowned self] replica in
            if hasSnapshots { excuseOldMarks(on: replica) }
            TopologyChaos(simulation: self).announceFailover()
        }
        if conditions.servers.topology == .cluster {
            redis.onPublish = { [unowned self] in TopologyChaos(simulation: self).copy($0, on: $1, from: $2) }
        }
        super.run()
        (redis.onPromotion, redis.onPublish) = (nil, nil)
        redis.onCommand = nil
        redis.tampering = nil
    }

    override var cutsMessages: Bool { true }

    /// The window that docs/stores/redis-failures.md states: a replica takes over with the marks of a snapshot.
    private func excuseOldMarks(on replica: FakeInstance) {
        guard let crash = recentRollback else { return }
        let crashTime = (replica.wallMicroseconds - (now - crash) / 1_000) / 1_000
        let isClustered = redis.options.topology == .cluster
        checker.forgiveLocks { name in
            let slot = isClustered ? FakeCluster.slot(of: .init(word: name)) : nil
            let mark = LockKeys.restartMark(prefix: "", slot: slot)
            guard case .string(let time)? = replica.keyspace.peek(mark.bytes)?.value else { return false }
            return (time.wordNumber ?? .max) <= crashTime
        }
    }

    /// Until their first loss of data the servers have had all marks for long. Each is made when it is first needed.
    private func provideMark(for words: [[UInt8]]) {
        guard words.suffix(2).contains(where: { $0.starts(with: "grace ".utf8) }), checker.lastEmptying == nil else {
            return
        }
        let mark = words[2 + Int(words[2].wordNumber ?? 0)]
        guard marks.insert(mark).inserted else { return }
        let group = redis.options.topology == .cluster ? redis.cluster.owners[FakeCluster.quarter(of: mark)] : 0
        let entry = FakeEntry(value: .string(.init(word: "0")), expiry: nil)
        for server in redis.members(of: group) { server.keyspace.apply(FakeKeyspace.Change(key: mark, entry: entry)) }
    }

    private func reply(to words: [[UInt8]], _ reply: FakeReply) -> FakeReply {
        note("s: \(words[0].wordText) \(words.count > 1 ? RedisChecker.scriptName(words) : "") → \(reply.summary)")
        guard flaw == .droppedReply, words[0].wordText.hasPrefix("EVAL"), chance(5) else { return reply }
        return .nothing
    }
}

extension FakeReply {
    /// A few words for a trace.
    fileprivate var summary: String {
        switch self {
        case .status(let text), .error(let text): text
        case .integer(let number): "\(number)"
        case .bulk(let bytes): String(bytes.wordText.prefix(40))
        case .array(let items): "[\(items.prefix(8).map(\.summary).joined(separator: ", "))]"
        case .null: "null"
        case .nothing: "-"
        case .double, .map, .push: "…"
        }
    }
}
