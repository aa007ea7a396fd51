import DistributedLocks
import Foundation
import LockStores
import Synchronization
import Testing
import ZooKeeperLocks

/// Code as it was written at 90e4bb1, with the names that have others now: they are deprecated, and do what they did.
@Suite struct FormerSpellings {
    private let since = UnixTime(microseconds: 1_790_000_000_000_000)

    @Test func `ReleaseResult is the result of a release`() async throws {
        let result: ReleaseResult = await (try LockService(MemoryStore()).lock("x").acquire()).release()
        #expect(result == .released)
    }

    @Test func `Holder.since is the time that a holder or waiter has`() {
        var holder = Holder(host: "web-3", processID: 8_123, label: "nightly", since: since)
        #expect(holder.since == since)
        #expect(holder.waitingSince == since)
        let granted = UnixTime(microseconds: since.microseconds + 1)
        holder.heldSince = granted
        #expect(holder.since == granted)
        holder.since = nil
        #expect(holder == Holder(host: "web-3", processID: 8_123, label: "nightly"))
    }

    @Test func `A store that speaks of patience and of a ReleaseOutcome keeps locks`() async throws {
        let store = FormerStore()
        let locks = LockService(store)
        let lease = try await locks.lock("x").acquire()
        #expect(try await locks.lock("x").tryAcquire() == nil)
        #expect(await lease.release() == .released)
        #expect(store.patience == [.unlimited, .none])
        #expect(try await locks.status(of: "x").isIdle)
    }

    @Test func `A request is made with patience`() throws {
        let owner = OwnerID(high: 1, low: 2)
        let request = LockRequest(
            claim: LockClaim(name: try LockName("x"), mode: .exclusive, owner: owner),
            holder: Holder(),
            ttl: .seconds(30),
            patience: LockRequest.Patience.unlimited
        )
        #expect(request.waitLimit == .unlimited)
    }

    @Test func `A store is asked to take a name away from all`() async throws {
        let store = MemoryStore()
        let lease = try await LockService(store).lock("x").acquire()
        #expect(try await store.forceRelease(try LockName("x")).map(\.processID) == [lease.holder.processID])
        #expect(try await store.forceRelease(try LockName("x")) == [])
    }

    @Test func `A FileStore has a Configuration`() throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("dlock-never-made").path
        let store = try FileStore(configuration: FileStore.Configuration(directory: path))
        #expect(store.label == "file://" + path)
    }

    @Test func `ZooKeeper's recipe was a naming, and its path mapping names`() throws {
        var configuration = ZooKeeperConfiguration()
        configuration.naming = ZooKeeperNaming.kazoo
        configuration.names = ZooKeeperNames.paths
        #expect(configuration.recipe == .kazoo)
        #expect(configuration.pathMapping == .nested)
        #expect(configuration.naming == .kazoo)
        #expect(configuration.names == .paths)
    }

    @Test(arguments: [
        ("zookeeper://zk1/app?naming=kazoo&timeout=1s", "timeout=1s&recipe=kazoo"),
        ("zookeeper://zk1/app?names=paths&naming=both", "recipe=both&path-mapping=nested"),
        ("zookeeper://zk1/app?names=escaped&timeout=1s", "timeout=1s"),
    ])
    func `ZooKeeper's URLs had naming and names`(_ url: String, _ options: String) throws {
        #expect(try StoreRegistry.standard.store(at: url).url == "zookeeper://zk1:2181/app?\(options)")
        #expect(try ZooKeeperConfiguration(url: url).publicURL == "zookeeper://zk1:2181/app?\(options)")
    }

    @Test(arguments: ["redis://db1?naming=kazoo", "zookeeper://zk1?naming=paths", "zookeeper://zk1?named=kazoo"])
    func `What was wrong in a URL is wrong`(_ url: String) {
        #expect(throws: LockError.self) { try StoreRegistry.standard.store(at: url) }
    }
}

/// A store of another package as it was written then.
private final class FormerStore: LockStore {
    private let base = MemoryStore()
    private let asked = Mutex<[LockRequest.Patience]>([])

    let label = "former:"
    var clock: LeaseClock { base.clock }
    var capabilities: StoreCapabilities { base.capabilities }
    var patience: [LockRequest.Patience] { asked.withLock(\.self) }

    func acquire(_ request: LockRequest) async throws -> Acquisition {
        asked.withLock { $0.append(request.patience) }
        return try await base.acquire(request)
    }

    func release(_ claim: LockClaim) async throws -> ReleaseOutcome {
        let outcome = try await base.release(claim)
        return outcome == .released ? .released : .notHeld
    }

    func status(of name: LockName) async throws -> LockStatus { try await base.status(of: name) }

    func close() async { await base.close() }
}
