import DistributedLocks
import LockStores
import Testing

@testable import DLockCommands

@Suite struct StoresCommandTests {
    @Test(arguments: [
        ("redis", "Redis"), ("Valkey", "Redis"), ("redis+cluster://:secret@db1", "Redis"), ("postgresql", "PostgreSQL"),
        ("ZooKeeper", "ZooKeeper"), ("kubernetes:", "Kubernetes"), ("folder", "folder"), ("file", "folder"),
    ])
    func `A store is found by its name, a scheme or a URL`(_ text: String, _ name: String) throws {
        #expect(try StoresCommand.kind(named: text, in: .standard).name == name)
    }

    @Test(arguments: [("reddis", "Did you mean 'redis'?"), ("password=secret", "the stores are file, redis, ")])
    func `An unknown store is answered with the known ones`(_ text: String, _ says: String) {
        let error = #expect(throws: UsageError.self) { try StoresCommand.kind(named: text, in: .standard) }
        #expect(error?.message.contains(says) == true && error?.message.contains("secret") == false)
    }

    @Test func `The command that adds a store keeps the stores of this build`() {
        let registry = StoreRegistry([.file], disabledStores: [.zooKeeper, .postgres, .kubernetes])
        let error = #expect(throws: DisabledStoreError.self) { try StoresCommand.kind(named: "postgres", in: registry) }
        #expect(error?.buildCommand == "swift build --traits Command,Redis,Postgres,Fingerprints --product dlock")
    }

    @Test func `The command that adds a store keeps SASL for ZooKeeper`() {
        let error = DisabledStoreError(store: .redis, disabledStores: [.redis, .postgres, .kubernetes])
        #expect(error.buildCommand.contains(" Command,Redis,ZooKeeper,ZooKeeperSASL,Fingerprints "))
    }
}
