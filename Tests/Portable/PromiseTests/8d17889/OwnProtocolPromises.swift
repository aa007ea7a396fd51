import DistributedLocks
import Testing

// A program can hide a lock type behind a protocol of its own, with the signatures copied. These must keep compiling.

private protocol OwnDistributedLock {
    func withLock<Result: Sendable>(
        timeout: Duration?,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result
    func withLock<Result: Sendable>(
        until deadline: LeaseClock.Instant,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result
    func withLock<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result
    func withLock<Result: Sendable>(
        sequence: UInt64,
        policy: SequencePolicy,
        timeout: Duration?,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result
}

extension DistributedLock: OwnDistributedLock {}

private protocol OwnReadWriteLock {
    func withReadLock<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result
    func withWriteLock<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result
    func withReadLock<Result: Sendable>(
        timeout: Duration?,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result
    func withWriteLock<Result: Sendable>(
        timeout: Duration?,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result
    func withReadLock<Result: Sendable>(
        until deadline: LeaseClock.Instant,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result
    func withWriteLock<Result: Sendable>(
        until deadline: LeaseClock.Instant,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result
}

extension ReadWriteLock: OwnReadWriteLock {}

private protocol OwnDistributedSemaphore {
    func withPermit<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result
    func withPermit<Result: Sendable>(
        timeout: Duration?,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result
    func withPermit<Result: Sendable>(
        until deadline: LeaseClock.Instant,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result
}

extension DistributedSemaphore: OwnDistributedSemaphore {}

private protocol OwnLockGroup {
    func withLock<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (LeaseGroup) async throws -> Result
    ) async throws -> Result
    func withLock<Result: Sendable>(
        sequence: UInt64,
        of name: String,
        policy: SequencePolicy,
        timeout: Duration?,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (LeaseGroup) async throws -> Result
    ) async throws -> Result
    func withLock<Result: Sendable>(
        timeout: Duration?,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (LeaseGroup) async throws -> Result
    ) async throws -> Result
    func withLock<Result: Sendable>(
        until deadline: LeaseClock.Instant,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (LeaseGroup) async throws -> Result
    ) async throws -> Result
}

extension LockGroup: OwnLockGroup {}

private protocol OwnLockService {
    func withLock<Result: Sendable>(
        _ name: String,
        timeout: Duration?,
        options: LockOptions,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result
    func withLock<Result: Sendable>(
        _ name: String,
        timeout: Duration?,
        options: LockOptions,
        @_inheritActorContext _ body: sending @escaping @isolated(any) () async throws -> Result
    ) async throws -> Result
    func withLease<Result: Sendable>(
        _ lease: DetachedLease,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Lease) async throws -> Result
    ) async throws -> Result
    func withLeases<Result: Sendable>(
        _ leases: [DetachedLease],
        @_inheritActorContext _ body: sending @escaping @isolated(any) (LeaseGroup) async throws -> Result
    ) async throws -> Result
}

extension LockService: OwnLockService {}

private protocol OwnResourcePool {
    associatedtype Resource
    func withResource<Result: Sendable>(
        timeout: Duration?,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Resource, Lease) async throws -> Result
    ) async throws -> Result
    func withResource<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        @_inheritActorContext _ body: sending @escaping @isolated(any) (Resource, Lease) async throws -> Result
    ) async throws -> Result
    func withResources<Result: Sendable>(
        count: Int,
        timeout: Duration?,
        @_inheritActorContext _ body: sending @escaping @isolated(any) ([Resource], LeaseGroup) async throws -> Result
    ) async throws -> Result
}

extension ResourcePool: OwnResourcePool {}

/// Without `NonisolatedNonsendingByDefault`, as here, this is also today's signature.
private protocol PlainLock {
    func withLock<Result: Sendable>(
        timeout: Duration?,
        _ body: sending @escaping (Lease) async throws -> Result
    ) async throws -> Result
}

extension DistributedLock: PlainLock {}

private protocol PlainPool {
    associatedtype Resource
    func withResource<Result: Sendable>(
        timeout: Duration?,
        _ body: sending @escaping @concurrent (Resource, Lease) async throws -> Result
    ) async throws -> Result
}

extension ResourcePool: PlainPool {}

@Suite struct OwnProtocolPromises {
    @Test func `A lock behind a protocol with the former signatures runs its body under the lock`() async throws {
        let lock = try LockService(MemoryStore()).lock("job")
        let hidden: any OwnDistributedLock = lock
        let isFree = try await hidden.withLock(timeout: nil) { _ in try await lock.tryAcquire() != nil }
        #expect(!isFree)
    }
}
