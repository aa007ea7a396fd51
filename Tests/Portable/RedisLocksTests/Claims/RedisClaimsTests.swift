import DistributedLocks
import Testing

@testable import NetworkSupport
@testable import RedisLocks

@Suite struct RedisClaimsTests {
    private let store: RedisStore
    private let claim: LockClaim

    init() throws {
        store = try RedisStore("redis://127.0.0.1:1")
        claim = LockClaim(name: try LockName("a"), mode: .exclusive, owner: OwnerID(high: 0, low: 1))
    }

    private func admit() -> WaitSlot<ServerGrant> {
        let request = LockRequest(claim: claim, holder: Holder(), ttl: .seconds(60), waitLimit: .unlimited)
        let blocker = Blocker(handsOver: true, remaining: nil, holders: [])
        return store.claims.waiters.admit(Claimant(request, nonce: 1), behind: blocker, ahead: 0, sent: store.clock.now)
            .slot
    }

    @Test func `A closed store admits no waiter`() async throws {
        await store.close()
        guard case .failed(LockError.closed) = admit().current else {
            Issue.record("it waits, or has something else")
            return
        }
    }

    @Test func `A claim that never reached the server needs a withdrawal only once it waits`() throws {
        let keys = try store.keys(of: claim.name)
        store.claims.acquireFailed(claim, keys, isUntouched: true)
        #expect(!store.claims.remove(claim.owner).mayBeStored)
        store.claims.acquireFailed(claim, keys, isUntouched: true)
        let slot = admit()
        #expect(store.claims.remove(claim.owner).mayBeStored)
        #expect(slot.current != nil && !store.claims.waiters.hasWaiters)
    }
}
