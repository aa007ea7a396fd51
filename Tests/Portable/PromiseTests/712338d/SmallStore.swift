import DistributedLocks
import Synchronization
import Testing

/// A store of another package, with what `LockStore` required at 712338d and nothing else.
final class SmallStore: LockStore {
    private struct Lock {
        var holder: LockRequest?
        var token = FencingToken(rawValue: 0)
    }

    private let locks = Mutex<[LockName: Lock]>([:])

    let label = "small:"
    let clock = LeaseClock.continuous
    let capabilities = StoreCapabilities(
        modes: [.exclusive],
        ordering: .unordered,
        lifetime: .process,
        listsNames: false,
        forcesRelease: false,
        signalsLoss: false
    )

    func acquire(_ request: LockRequest) async throws -> Acquisition {
        while true {
            if let grant = take(request) { return .granted(grant) }
            let isLate =
                switch request.waitLimit {
                case .none: true
                case .until(let deadline): clock.now >= deadline
                case .unlimited: false
                }
            if isLate {
                return .unavailable(Contention(holders: try await status(of: request.claim.name).holders.map(\.holder)))
            }
            try await clock.sleep(until: clock.now.advanced(by: .milliseconds(1)))
        }
    }

    private func take(_ request: LockRequest) -> Grant? {
        locks.withLock { locks in
            var lock = locks[request.claim.name] ?? Lock()
            guard lock.holder == nil else { return nil }
            lock.holder = request
            lock.token = FencingToken(rawValue: lock.token.rawValue + 1)
            locks[request.claim.name] = lock
            return Grant(claim: request.claim, token: lock.token, validity: .unlimited)
        }
    }

    func release(_ claim: LockClaim) async throws -> ClaimRemoval {
        locks.withLock { locks in
            guard locks[claim.name]?.holder?.claim.owner == claim.owner else { return .notFound }
            locks[claim.name]?.holder = nil
            return .removed
        }
    }

    func status(of name: LockName) async throws -> LockStatus {
        let lock = locks.withLock { $0[name] }
        let holders = lock?.holder.map { request in
            [
                LockStatus.Participant(
                    holder: request.holder,
                    mode: request.claim.mode,
                    owner: request.claim.owner,
                    token: lock?.token
                )
            ]
        }
        return LockStatus(name: name, holders: holders ?? [])
    }

    func close() async {}
}

@Suite struct OwnStorePromises {
    @Test func `A store with what was required, and nothing else, keeps locks`() async throws {
        let locks = LockService(SmallStore())
        let lock = try locks.lock("x")
        let first = try await lock.acquire()
        #expect(try await lock.tryAcquire() == nil)
        #expect(try await locks.status(of: "x").holders.map(\.token) == [first.fencingToken])
        let second = Task { try await lock.withLock { $0.fencingToken } }
        #expect(await first.release() == .released)
        #expect(try await second.value > first.fencingToken)
        #expect(try await locks.status(of: "x").isIdle)
        await #expect(throws: LockError.unsupported(store: "small:", feature: "forced release")) {
            try await locks.forceRelease("x")
        }
    }

    @Test func `A store with all that could be had is asked for it`() async throws {
        let locks = LockService(MyStore(MemoryStore()))
        let lock = try locks.lock("report")
        var results: [Bool] = []
        for _ in 0..<2 {
            let result = try await lock.once(in: "today") { _ in }
            if case .ran = result { results.append(true) } else { results.append(false) }
        }
        #expect(results == [true, false])
        try await locks.readWriteLock("catalog").withWriteLock { lease in
            try await lease.downgrade()
            #expect(lease.mode == .shared)
        }
    }
}
