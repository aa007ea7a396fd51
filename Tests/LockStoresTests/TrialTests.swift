import DistributedLocks
import TestSupport
import Testing

/// The trial that a store without checks of its own gets.
@Suite struct TrialTests {
    /// Grants every claim, or keeps the order and hands out one token again and again.
    private struct FlawedStore: LockStore {
        let base = MemoryStore()
        let excludes: Bool

        var label: String { "flawed:" }
        var clock: LeaseClock { base.clock }
        var capabilities: StoreCapabilities { base.capabilities }

        func acquire(_ request: LockRequest) async throws -> Acquisition {
            if excludes, case .unavailable(let contention) = try await base.acquire(request) {
                return .unavailable(contention)
            }
            return .granted(Grant(claim: request.claim, token: FencingToken(rawValue: 7), validity: .unlimited))
        }

        func release(_ claim: LockClaim) async throws -> ClaimRemoval { try await base.release(claim) }
        func status(of name: LockName) async throws -> LockStatus { try await base.status(of: name) }
        func close() async { await base.close() }
    }

    @Test func `A store that works passes`() async throws {
        try await NamedStore(url: "memory:") { _ in MemoryStore() }.diagnose().expect(.ok, "trial", saying: "it takes")
    }

    @Test(arguments: [(false, "two claims held one lock"), (true, "token did not grow")])
    func `A store that breaks a promise is not fit`(_ excludes: Bool, _ words: String) async throws {
        try await NamedStore(url: "flawed:") { _ in FlawedStore(excludes: excludes) }.diagnose()
            .expect(.unfit, "trial", saying: words)
    }
}
