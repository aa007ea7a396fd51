import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// A body that runs in the caller's own task.
@Suite struct CurrentTaskTests {
    /// Something that is not `Sendable`.
    final class Account {
        var balance = 0
    }

    struct BodyError: Error, Equatable {}

    let scene = ServiceScene()

    @Test func `The body uses and returns what is not sendable, and the lease is released`() async throws {
        let account = Account()
        let same = try await scene.lock().withLockInCurrentTask { lease in
            try lease.checkHeld()
            account.balance += 1
            return account
        }
        #expect(same === account && account.balance == 1)
        #expect(scene.store.released.count == 1)
    }

    @Test func `The body's error is passed on, and the lock is released`() async throws {
        let lock = try scene.lock()
        await #expect(throws: BodyError()) { try await lock.withLockInCurrentTask { _ in throw BodyError() } }
        #expect(scene.store.released.count == 1)
    }

    @Test func `A loss does not cancel the caller: the body asks the lease`() async throws {
        let signal = scene.store.signalLosses()
        let lock = try scene.lock()
        let error = LockError.lost(lock.name, .revoked)
        await #expect(throws: error) {
            try await lock.withLockInCurrentTask { lease in
                signal.raise(.revoked)
                #expect(!Task.isCancelled)
                #expect(throws: error) { try lease.checkHeld() }
            }
        }
        #expect(!Task.isCancelled)
    }

    @Test func `A cancelled caller is seen by the body, and releases all the same`() async throws {
        let lock = try scene.lock()
        let began = Gate()
        let work = Task {
            try await lock.withLockInCurrentTask { _ in
                began.open()
                await scene.clock.settle { Task.isCancelled }
                return Task.isCancelled
            }
        }
        await began.pass()
        work.cancel()
        #expect(try await work.value)
        #expect(scene.store.released.count == 1)
    }

    @Test func `A lock that is taken inside is known as nested`() async throws {
        let lock = try scene.lock(options: LockOptions(reentrant: true))
        let isSame = try await lock.withLockInCurrentTask { outer in
            try await lock.withLockInCurrentTask { inner in inner === outer }
        }
        #expect(isSame)
        #expect(scene.store.acquired.count == 1)
    }
}
