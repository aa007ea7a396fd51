import DistributedLocks
import Testing

@testable import RedisLocks

@Suite struct KeepingPlanTests {
    private static let missing = RESPError(text: "ERR unknown command")
    private static let denied = RESPError(text: "NOPERM no")

    /// The plan of a stock server after a change, or the cause of the refusal.
    private func plan(
        _ fields: [String: String] = [:],
        for write: DurableWrite = .note,
        _ change: (inout ServerFacts) -> Void = { _ in }
    ) -> String {
        var facts = ServerFacts()
        facts.fields = ["aof_enabled": "0", "save": "3600 1", "redis_version": "7.0.15"].merging(fields) { $1 }
        change(&facts)
        do {
            let plan = try KeepingPlan(for: write, facts, grace: .seconds(30))
            return "\(plan.disk) \(plan.replicas)"
        } catch {
            return error.reason
        }
    }

    @Test func `A server keeps a write by what it has`() {
        #expect(plan(["connected_slaves": "2"]) == "snapshot 2")
        #expect(plan(["aof_enabled": "1"]) == "appendOnly 0")
        #expect(plan(["aof_enabled": "1", "redis_version": "7.2.4"]) == "syncedLater 0")
        #expect(plan(["aof_enabled": "1", "redis_version": "8.0.0", "appendfsync": "no"]) == "appendOnly 0")
        #expect(plan { $0.configRefusal = Self.missing } == "snapshot 0")
    }

    @Test func `A service has its replicas, or hides all`() {
        #expect(plan(["connected_slaves": "1"]) { $0.snapshotRefusal = Self.missing } == "none 1")
        #expect(plan { $0.snapshotRefusal = Self.missing }.contains("neither a disk nor a replica"))
        #expect(plan { $0 = ServerFacts(info: .error(Self.missing)) } == "hidden 0")
    }

    @Test func `Each refusal names its remedy, and the way out`() {
        let refusals = [
            (plan(["save": "", "connected_slaves": "1"]), "appendonly yes"),
            (plan(["used_memory": "300000000"]), "appendonly yes"),
            (plan { $0.snapshotRefusal = Self.denied }, "appendonly yes"),
            (plan { $0 = ServerFacts(info: .error(Self.denied)) }, "+info"),
            (plan(["maxmemory": "1", "maxmemory_policy": "allkeys-lru"]), "noeviction"),
        ]
        for (refusal, remedy) in refusals { #expect(refusal.contains(remedy) && refusal.contains("durability=off")) }
    }

    @Test func `A pause covers the eviction of a short lease`() {
        let evicting = ["maxmemory": "1", "maxmemory_policy": "volatile-lru"]
        #expect(
            plan(evicting) == "snapshot 0" && plan(evicting, for: .detachedLease(ttl: .seconds(30))) == "snapshot 0"
        )
        #expect(plan(evicting, for: .detachedLease(ttl: .seconds(31))).contains("noeviction"))
    }
}
