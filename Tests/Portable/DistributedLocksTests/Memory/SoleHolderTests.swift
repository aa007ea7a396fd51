import Synchronization
import Testing

@testable import DistributedLocks

/// The memory store has a fast path: a name's only holder is kept without a queue, until something other than its
/// release happens to the name. Callers must see no difference. `number` identifies the owner of a request.
@Suite struct SoleHolderTests {
    private let store = MemoryStore()

    /// The numbers of names on the fast path, and of names with a queue.
    private var counts: [Int] { store.state.withLock { [$0.soleHolders.count, $0.records.count] } }

    private func request(_ number: UInt64, _ name: String = "a") throws -> LockRequest {
        let claim = LockClaim(name: try LockName(name), mode: .exclusive, owner: OwnerID(high: 0, low: number))
        return LockRequest(claim: claim, holder: Holder(host: "h\(number)"), ttl: .seconds(30), waitLimit: .none)
    }

    private func grant(_ number: UInt64, _ name: String = "a") async throws -> Grant? {
        if case .granted(let grant) = try await store.acquire(request(number, name)) { grant } else { nil }
    }

    @Test func `Only its owner releases a sole holder, and nothing remains`() async throws {
        let held = try #require(try await grant(1))
        #expect(counts == [1, 0])
        #expect(try await store.release(request(2).claim) == .notFound)
        #expect(try await grant(3) == nil)
        #expect(try await store.release(held.claim) == .removed)
        #expect(counts == [0, 0])
    }

    @Test func `A sole holder keeps its token and its signals when its name gets a queue`() async throws {
        let held = try #require(try await grant(1))
        let other = try #require(try await grant(2, "b"))
        #expect(try await grant(3) == nil)
        #expect(counts == [1, 1])
        #expect(try await store.status(of: held.claim.name).holders.map(\.token) == [held.token])
        #expect(try await grant(1)?.token == held.token, "a repeated request gets the same grant")
        let loss = Latch<LossReason>()
        held.lossSignal?.listen { loss.open($0) }
        _ = try await store.forceRelease(held.claim.name, from: .any)
        #expect(loss.current == .revoked)
        #expect(try #require(try await grant(3)).token > other.token)
    }

    @Test func `Closing reports the loss to a sole holder`() async throws {
        let loss = Latch<LossReason>()
        try #require(try await grant(1)).lossSignal?.listen { loss.open($0) }
        await store.close()
        #expect(loss.current == .closed)
        #expect(counts == [0, 0])
    }
}
