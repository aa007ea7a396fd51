import DistributedLocks
import DistributedLocksTesting
import Testing

/// `tokenOffset` is added to the store's fencing tokens, so that they keep rising after a move from a store with higher
/// ones. Every API must show and accept tokens with the offset, added exactly once.
@Suite struct TokenOffsetTests {
    private let service: LockService

    init() {
        let clock = ManualClock()
        var configuration = LockConfiguration.testing()
        configuration.tokenOffset = 1_000
        let store = MemoryStore(clock: clock.leaseClock, lifetime: .expiring(.milliseconds(10) ... .seconds(3_600)))
        service = LockService(store, configuration: configuration)
    }

    @Test func `Users see the same tokens everywhere, above the offset`() async throws {
        let lease = try await service.lock("a").acquire()
        #expect(lease.fencingToken == FencingToken(rawValue: 1_001))
        #expect(try await service.status(of: "a").holders.map(\.token) == [lease.fencingToken])
        #expect(try await service.list().flatMap(\.holders).map(\.token) == [lease.fencingToken])
        let detached = try await lease.detach()
        #expect(detached.fencingToken == lease.fencingToken)
        #expect(try await service.attach(detached).fencingToken == lease.fencingToken)
    }

    /// `detach()` leaves a lock held without a process, and `attach` takes it over. Like Redis, the scripted store does
    /// not report the token then, so it comes from the detached lease.
    @Test func `An attached lease keeps its token`() async throws {
        let scene = ServiceScene(detachesLeases: true) { $0.tokenOffset = 1_000 }
        let detached = try await scene.lock().acquire().detach()
        #expect(try await scene.service.attach(detached).fencingToken == detached.fencingToken)
    }

    @Test func `A holder is named by the token that users see`() async throws {
        let lease = try await service.lock("a").acquire()
        for token in [1, 1_000, 1_002] as [UInt64] {
            await #expect(throws: LockError.self) {
                try await service.forceRelease(lease.name, from: .token(FencingToken(rawValue: token)))
            }
        }
        #expect(try await service.forceRelease(lease.name, from: .token(lease.fencingToken)).count == 1)
    }

    @Test func `The largest token offset saturates the token, and does not trap`() async throws {
        var configuration = LockConfiguration.testing()
        configuration.tokenOffset = .max
        let service = LockService(MemoryStore(), configuration: configuration)
        #expect(try await service.lock("a").withLock { $0.fencingToken }.rawValue == .max)
    }
}
