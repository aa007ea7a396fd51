import DistributedLocks
import LockStores
import TestSupport
import Testing

/// Which URLs take a password closure. None of these services connects; `PasswordClosureTests` has the logins.
@Suite struct URLPasswordTests {
    @Test(arguments: ["redis", "postgres", "zookeeper"])
    func `A second password is refused, and not shown`(_ scheme: String) async {
        let text = await expectError("invalid", saying: "give one password") {
            try LockService(url: "\(scheme)://alice:S3cr3t@db.invalid") { "token" }
        }
        #expect(!text.contains("S3cr3t"))
    }

    @Test func `A password closure needs a positive timeout, and on ZooKeeper a user`() async {
        await expectError("invalid", saying: "needs a user") {
            try LockService(url: "zookeeper://db.invalid") { "token" }
        }
        await expectError("invalid", saying: "the timeout of the password closure") {
            try LockService(url: "redis://db.invalid", passwordTimeout: .zero) { "token" }
        }
    }

    @Test func `A store without passwords does not call the closure`() async throws {
        let locks = try LockService(url: "memory:") {
            Issue.record("the closure was called")
            return "token"
        }
        try await locks.lock("job").withLock { _ in }
    }

    @Test func `A store of another package is not opened without its password`() async {
        let kind = StoreKind(name: "Own", schemes: ["own"], forms: [], example: "own:", passwordVariable: "OWN") {
            _,
            _ in
            NamedStore(url: "own:") { _ in MemoryStore() }
        }
        await expectError("unsupported", saying: "a password closure") {
            try LockService(url: "own:", registry: StoreRegistry([kind])) { "token" }
        }
    }
}
