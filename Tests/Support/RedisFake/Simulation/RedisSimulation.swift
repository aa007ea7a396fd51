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

    /// Whether a server may have lost holders that still work.
    var hasRecentLoss: Bool { delay(after: checker.lastLoss) > .zero }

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

    /// As docs/stores/redis-failures.md asks: after a loss of data, an operator waits for the grace before moving a
    /// slot. The other node does not pause.
    var migrationDelay: Duration { redis.cluster.migration == nil ? .zero : delay(after: checker.lastLoss) }

    private func delay(after loss: Int64?) -> Duration {
        guard let grace = conditions.restartGrace, let loss else { return .zero }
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
        redis.onCommand = { [unowned self] in checker.serving($0, $1) }
        redis.tampering = { [unowned self] reply, words, _ in self.reply(to: words, reply) }
        redis.onPromotion = { [unowned self] _ in TopologyChaos(simulation: self).announceFailover() }
        if conditions.servers.topology == .cluster {
            redis.onPublish = { [unowned self] in TopologyChaos(simulation: self).copy($0, on: $1, from: $2) }
        }
        super.run()
        (redis.onPromotion, redis.onPublish) = (nil, nil)
        redis.onCommand = nil
        redis.tampering = nil
    }

    override var cutsMessages: Bool { true }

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
