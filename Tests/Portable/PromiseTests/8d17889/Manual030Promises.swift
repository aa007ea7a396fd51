import DistributedLocks
import DistributedLocksTesting
import KubernetesLocks
import LockStores
import Logging
import PostgresLocks
import RedisLocks
import Testing
import ZooKeeperLocks

/// The Swift code of the manual and the articles at 8d17889 (0.3.0), where it uses more than that of 4e0df35. Do not
/// change it.
@Suite struct Manual030Promises {
    private let locks = LockService(MemoryStore(lifetime: .expiring(.seconds(1)...(.seconds(3_600)))))
    private let calls = Recorder<String>()

    private func upload() async throws { calls.add("upload") }

    private func train(on gpus: [Int], tokens: [FencingToken]) async throws {
        calls.add("train on \(gpus) with \(tokens.count) tokens")
    }

    private func deploy() async throws -> [HoldRecord.Outcome] {
        do {
            try await locks.lock("deploy").withLock(sequence: 412, policy: .newestOnly) { lease in
                try await locks.record(lease) { try await upload() }
            }
        } catch let skipped as SupersededError {
            calls.add("pipeline \(skipped.supersededBy) deploys instead")
        }
        let outcomes = try await locks.history(of: "deploy").map(\.outcome)
        return outcomes
    }

    @Test func `A deployment is recorded, and skipped after a newer one`() async throws {
        #expect(try await deploy() == [.ended(code: 0)])
        try await locks.lock("deploy").withLock(sequence: 413) { _ in }
        #expect(try await deploy() == [.ended(code: 0)])
        #expect(calls.all == ["upload", "pipeline 413 deploys instead"])
    }

    @Test func `A rollback keeps the number, and a reset replaces it`() async throws {
        let lock = try locks.lock("deploy")
        let lease = try await lock.acquire(sequence: 412).detach(ttl: .seconds(600))
        try await locks.release(lease)
        try await lock.withLock(sequence: 411, policy: .rerun) { _ in try await upload() }
        #expect(try await lock.highestSequence() == 412)
        try await lock.withLock(sequence: 7, policy: .reset) { _ in try await upload() }
        #expect(try await lock.highestSequence() == 7)
        #expect(calls.all == ["upload", "upload"])
    }

    @Test func `The number of a group belongs to one name`() async throws {
        try await locks.lock(all: ["deploy", "schema"]).withLock(sequence: 412, of: "deploy") { held in
            try await locks.record(held) { try await upload() }
        }
        #expect(try await locks.lock("deploy").highestSequence() == 412)
        #expect(try await locks.lock("schema").highestSequence() == nil)
        #expect(try await locks.history(of: "schema").count == 1)
    }

    @Test func `A request gets several resources`() async throws {
        let gpus = try locks.pool("gpu", of: [0, 1])
        try await gpus.picking(.random).withResources(count: 2) { pair, held in
            try await train(on: pair, tokens: held.leases.map(\.fencingToken))
        }
        #expect(calls.all == ["train on [0, 1] with 2 tokens"])
    }

    @Test func `A reservation holds resources until its leases are released`() async throws {
        let gpus = try locks.pool("gpu", of: [0, 1, 2])
        let reservation = try await gpus.reserve(count: 2, ttl: .seconds(600))
        try await locks.withLeases(reservation.leases) { _ in try await upload() }
        #expect(reservation.resources == [0, 1] && calls.all == ["upload"])
        #expect(try await gpus.withResourcesIfAvailable(count: 2) { pair, _ in pair } == nil)
        for lease in reservation.leases { try await locks.release(lease) }
        #expect(try await gpus.withResourcesInCurrentTask(count: 3) { all, _ in all } == [0, 1, 2])
    }

    @Test func `Leases are detached for a time`() async throws {
        let lease = try await locks.lock("deploy").acquire().detach(ttl: .seconds(600))
        let others = try await locks.lock(all: ["cache", "schema"]).acquire().detach(ttl: .seconds(600))
        for lease in [lease] + others {
            #expect(try await locks.remainingTime(of: lease) > .seconds(300))
            #expect(try await locks.releaseIfHeld(lease))
        }
    }

    @Test func `Configurations are made without a URL`() {
        var postgres = PostgresConfiguration(host: "db1", port: 5432, user: "app", password: "secret", database: "shop")
        postgres.schema = "locks"
        #expect(postgres.database == "shop")

        var kubernetes = KubernetesConfiguration(namespace: "shop")
        kubernetes.clockMargin = nil
        #expect(kubernetes.namespace == "shop")

        var files = FileStoreConfiguration(directory: "/var/lib/dlock/shared")
        files.group = "gpu"
        #expect(files.group == "gpu")
    }

    /// Only compiled: a switch over each new enum that is exhaustive.
    func describe(_ policy: SequencePolicy, _ outcome: HoldRecord.Outcome) -> [String] {
        let skipping =
            switch policy {
            case .inOrder, .newestOnly: "may be skipped"
            case .rerun, .reset: "always runs"
            }
        let end =
            switch outcome {
            case .running: "running"
            case .ended(let code): "exit code \(code)"
            case .lost, .heldTooLong, .interrupted: "stopped"
            }
        return [skipping, end]
    }

    /// Only compiled: the first example of the README.
    func readme() async throws {
        // One machine. For many: RedisStore("redis://db1") or PostgresStore("postgres://app@db1:5432/shop").
        let locks = LockService(try FileStore(directory: FileStore.defaultDirectory()))

        try await locks.lock("orders/42").withLock { lease in  // waits its turn
            print("has the lock, with token \(lease.fencingToken)")
        }  // released: on return, on throw, on cancellation
    }

    /// Only compiled, since the servers do not exist.
    func servers(logger: Logger) throws -> [LockService] {
        [
            LockService(try KubernetesStore("kubernetes:")),
            LockService(try KubernetesStore(KubernetesConfiguration(namespace: "shop"))),
            try LockService(url: "kubernetes:"),
            LockService(try PostgresStore("postgres://app@db1:5432/shop")),
            LockService(try PostgresStore(PostgresConfiguration(host: "db1", user: "app"))),
            LockService(try PostgresStore("postgres://app@db1:5432/shop", eventLoopGroup: nil, logger: logger)),
            LockService(try RedisStore("redis://db1", eventLoopGroup: nil, logger: logger)),
            LockService(try ZooKeeperStore("zookeeper://zk1/locks", eventLoopGroup: nil, logger: logger)),
        ]
    }
}
