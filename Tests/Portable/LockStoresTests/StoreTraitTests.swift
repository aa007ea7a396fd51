import DistributedLocks
import Testing

@testable import LockStores

/// Package traits can leave the server stores out of a build. Such a build still knows their URLs, from the copies in
/// `StoreTrait.all`, so that it can name the missing trait instead of taking a URL for a folder. `registry` imitates
/// that build; scripts/first-command tries a real one.
@Suite struct StoreTraitTests {
    private let registry = StoreRegistry([.file, .memory], disabledStores: StoreTrait.all)

    @Test func `The description of a disabled store matches that of the real store`() {
        let servers = StoreRegistry.standard.kinds.filter { !registry.kinds.map(\.name).contains($0.name) }
        #expect(servers.map(\.name) == StoreTrait.all.map(\.storeName))
        #expect(servers.map(\.schemes) == StoreTrait.all.map(\.schemes))
        #expect(servers.map(\.example) == StoreTrait.all.map(\.example))
        #expect(servers.map(\.passwordVariable) == StoreTrait.all.map(\.passwordVariable))
        #expect(StoreRegistry.standard.disabledStores.isEmpty)
    }

    @Test(arguments: [
        ("redis://:PW@db1", "traits: [\"Redis\"]"), (" Valkeys://db1\n", "traits: [\"Redis\"]"),
        ("postgresql://app:PW@db1/shop", "traits: [\"Postgres\"]"), ("kubernetes:", "traits: [\"Kubernetes\"]"),
        ("zookeeper://zk1/locks", "traits: [\"ZooKeeper\"]"), ("db1:6379", "redis://db1:6379"),
        ("redis//db1", "redis://host"), ("redis/0", "redis://host"), ("reddis://db1", "did you mean redis?"),
        ("host=/run/postgresql dbname=shop password=PW", "postgres://host"),
        ("jdbc:postgresql://db1/shop?password=PW", "traits: [\"Postgres\"]"),
        ("postgresql+psycopg://db1", "traits: [\"Postgres\"]"),
    ])
    func `A disabled store is refused with advice, and never taken for a folder`(_ text: String, _ says: String) {
        let error = #expect(throws: LockError.self) { try registry.store(at: text.replacing("PW", with: "S3cr3t")) }
        #expect(error?.description.contains(says) == true, "\(String(describing: error))")
        #expect(error?.description.contains("S3cr3t") == false)
    }

    @Test func `A disabled store is none of the registry's kinds`() {
        #expect(registry.kind(of: "redis://db1") == nil && registry.passwordVariables.isEmpty)
    }
}
