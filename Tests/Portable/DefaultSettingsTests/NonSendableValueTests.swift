import DistributedLocks
import Testing

/// The cases in which a body in the current task needs `@concurrent`.
@Suite struct NonSendableValueTests {
    private protocol Saving {
        func save() async
    }

    private final class Account: Saving {
        var saves = 0

        func save() async { saves += 1 }
    }

    private struct Wrapper {
        let account: Account

        func save() async { await account.save() }
    }

    private static func save(_ account: Account) async { await account.save() }

    private static func transaction(_ work: () async -> Void) async { await work() }

    @Test func `A @concurrent body can use a non-Sendable value as a receiver, an argument, or in a closure`()
        async throws
    {
        let lock = try LockService(MemoryStore()).lock("a")
        let account = Account()
        let saving: any Saving = account
        let wrapper = Wrapper(account: account)
        try await lock.withLockInCurrentTask { @concurrent _ in await account.save() }
        try await lock.withLockInCurrentTask { @concurrent _ in await saving.save() }
        try await lock.withLockInCurrentTask { @concurrent _ in await wrapper.save() }
        try await lock.withLockInCurrentTask { @concurrent _ in await Self.save(account) }
        try await lock.withLockInCurrentTask { @concurrent _ in await Self.transaction { await account.save() } }
        #expect(account.saves == 5)
    }
}
