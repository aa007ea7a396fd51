import DistributedLocks
import FileLocks
import LockStores
import RedisLocks
import ZooKeeperLocks

/// The Swift code about servers as it was at 712338d, in the articles of the stores' modules, in docs/redis.md and docs/zookeeper.md. It
/// stays as it is. It is compiled and not run: the servers in it do not exist.
struct ServerPromises {
    struct Database: Sendable {
        func save(_ order: String, ifNewerThan token: FencingToken) async throws {}
    }

    private let db = Database()
    private let order = "an order"
    private let bytes: [UInt8] = []

    func fileLocks() async throws {
        let locks = LockService(try FileStore(directory: FileStore.defaultDirectory()))

        try await locks.lock("orders/42").withLock { lease in
            try await db.save(order, ifNewerThan: lease.fencingToken)
        }
    }

    func lockStores() throws {
        let locks = try LockService(url: "redis://db1?prefix=app:")
        _ = locks
    }

    func ownKind() throws {
        let registry = StoreRegistry(StoreRegistry.standard.kinds + [.mine])
        let locks = try LockService(url: "mine://host", registry: registry)
        _ = locks
    }

    func redisLocks() async throws {
        let locks = LockService(try RedisStore("redis://db1:6379"))

        try await locks.lock("orders/42").withLock { lease in
            try await db.save(order, ifNewerThan: lease.fencingToken)
        }
    }

    func redisPage(store: RedisStore, locks: LockService) async throws {
        try await withTaskExecutorPreference(store.executor) {
            try await locks.lock("orders/42").withLock { lease in
                try await db.save(order, ifNewerThan: lease.fencingToken)
            }
        }
    }

    func zooKeeperLocks() async throws {
        let locks = LockService(try ZooKeeperStore("zookeeper://zk1,zk2,zk3/app/locks"))

        try await locks.lock("orders/42").withLock { lease in
            try await db.save(order, ifNewerThan: lease.fencingToken)
        }
    }

    func zooKeeperPage(store: ZooKeeperStore, lease: Lease) async throws {
        try await store.write([.setData(path: "/app/state", data: bytes)], while: lease)
    }
}

extension StoreKind {
    /// A kind of store of another package.
    static let mine = StoreKind(
        name: "Mine",
        schemes: ["mine"],
        forms: [StoreKind.Form("mine://host", "my own server")],
        example: "mine://host",
        options: [StoreOption(name: "depth", takes: "a number", example: "3", usual: "1", meaning: "how deep")],
        passwordVariable: "MINE_PASSWORD"
    ) { url, environment throws(LockError) in
        NamedStore(url: url, hasWrittenPassword: environment("MINE_PASSWORD") == nil) { _ in MemoryStore() }
    }
}
