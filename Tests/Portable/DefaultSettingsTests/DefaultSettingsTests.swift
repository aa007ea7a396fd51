import DistributedLocks
import Testing

/// The scoped lock methods must be usable from a target that is compiled without upcoming Swift features, as most
/// packages are. There a nonisolated async method leaves the caller's actor. That this file compiles is half of the
/// test.
@Suite struct DefaultSettingsTests {
    /// Not `Sendable`.
    final class Account {
        var saves = 0

        func save() async throws { saves += 1 }

        func save(under lock: DistributedLock) async throws {
            try await lock.withLockInCurrentTask { @concurrent _ in try await save() }
        }
    }

    actor Bank {
        private let account = Account()

        func deposit(_ locks: LockService) async throws -> Int {
            try await locks.lock("a").withLockInCurrentTask { _ in
                await Task.yield()
                self.preconditionIsolated()
                account.saves += 1
            }
            try await locks.withLock("a") {
                await Task.yield()
                self.preconditionIsolated()
                self.account.saves += 1
            }
            return account.saves
        }
    }

    private let locks = LockService(MemoryStore())

    @Test func `A concurrent body in the current task can call an async method of a non-Sendable object`() async throws
    {
        let (account, catalog) = (Account(), try locks.readWriteLock("catalog"))
        var modes: [LockMode] = []
        func work(_ lease: Lease) async throws {
            try await account.save()
            modes.append(lease.mode)
        }
        try await locks.lock("a").withLockInCurrentTask { @concurrent _ in try await account.save() }
        try await account.save(under: locks.lock("a"))
        try await catalog.withReadLockInCurrentTask { @concurrent in try await work($0) }
        try await catalog.withWriteLockInCurrentTask { @concurrent in try await work($0) }
        try await locks.semaphore("s", permits: 2).withPermitInCurrentTask { @concurrent in try await work($0) }
        try await locks.lock(all: ["a", "b"]).withLockInCurrentTask { @concurrent _ in try await account.save() }
        try await locks.pool("p", of: [1]).withResourceInCurrentTask { @concurrent _, _ in try await account.save() }
        #expect(account.saves == 7 && modes == [.shared, .exclusive, .permit(of: 2)])
        #expect(try await locks.list().isEmpty)
    }

    @Test func `A body that is written in an actor runs on it`() async throws {
        #expect(try await Bank().deposit(locks) == 2)
    }

    @Test func `withLock by name holds the lock, whether or not its body takes the lease`() async throws {
        let locks = locks
        let name = try await locks.withLock("a") { lease in lease.name.text }
        let holders = try await locks.withLock("a", options: LockOptions(label: "me")) {
            try await locks.status(of: "a").holders.map(\.holder.label)
        }
        #expect(name == "a" && holders == ["me"])
        let lease = try await locks.lock("a").acquire()
        await #expect(throws: LockError.self) { try await locks.withLock("a", timeout: .zero) {} }
        await lease.release()
    }

    /// Source compatibility with commit 4e0df35 of this package: these bodies need no `@concurrent`.
    @Test func `Bodies in the current task that compiled with 4e0df35 need no change`() async throws {
        let (account, catalog, bank) = (Account(), try locks.readWriteLock("catalog"), Bank())
        try await locks.lock("b").withLockInCurrentTask { _ in account.saves += try await bank.deposit(locks) }
        try await catalog.withReadLockInCurrentTask { _ in account.saves += 1 }
        try await catalog.withWriteLockInCurrentTask { _ in account.saves += 1 }
        try await locks.semaphore("s", permits: 2).withPermitInCurrentTask { _ in account.saves += 1 }
        try await locks.lock(all: ["a", "b"]).withLockInCurrentTask { _ in account.saves += 1 }
        try await locks.pool("p", of: [1]).withResourceInCurrentTask { number, _ in account.saves += number }
        #expect(account.saves == 7)
    }
}
