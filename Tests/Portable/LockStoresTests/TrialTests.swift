import DistributedLocks
import DistributedLocksTesting
import TestSupport
import Testing

/// The trial that a store without checks of its own gets.
@Suite struct TrialTests {
    enum Flaw {
        case none, grantsAll, repeatsToken, renewsOneAtATime
        /// So many hand-overs take five seconds.
        case slowHandOvers(Int)
        /// The client with this number reaches another server.
        case stray(client: Int)
    }

    private struct Client: LockStore {
        let base: MemoryStore
        let flaw: Flaw
        let time: ManualClock
        let open: Shared<Int>

        var label: String { "flawed:" }
        var clock: LeaseClock { base.clock }
        var capabilities: StoreCapabilities { base.capabilities }

        func acquire(_ request: LockRequest) async throws -> Acquisition {
            let seven = Grant(claim: request.claim, token: FencingToken(rawValue: 7), validity: .unlimited)
            if case .grantsAll = flaw { return .granted(seven) }
            let answer = try await base.acquire(request)
            if case .repeatsToken = flaw, case .granted = answer { return .granted(seven) }
            return answer
        }

        func renew(_ requests: [RenewalRequest]) async -> [Renewal] {
            guard case .renewsOneAtATime = flaw, requests.count > 1 else { return await base.renew(requests) }
            return requests.map { _ in .unknown(.storeFailed(store: label, reason: "CROSSSLOT")) }
        }

        func release(_ claim: LockClaim) async throws -> ClaimRemoval {
            if case .slowHandOvers(let count) = flaw, time.now.offset < .seconds(5 * count),
                try await !base.status(of: claim.name).waiters.isEmpty
            {
                time.jump(by: .seconds(5))
            }
            return try await base.release(claim)
        }

        func status(of name: LockName) async throws -> LockStatus { try await base.status(of: name) }
        func close() async { open.withLock { $0 -= 1 } }
    }

    private func diagnose(_ flaw: Flaw) async throws -> [Finding] {
        let lifetime = StoreCapabilities.Lifetime.expiring(.seconds(1) ... .seconds(100))
        let (server, other) = (MemoryStore(lifetime: lifetime), MemoryStore(lifetime: lifetime))
        let (time, opened, open) = (ManualClock(), Shared(0), Shared(0))
        let store = NamedStore(url: "flawed:") { _ in
            let number = opened.withLock { count in
                count += 1
                return count - 1
            }
            open.withLock { $0 += 1 }
            let isStray = if case .stray(number) = flaw { true } else { false }
            return Client(base: isStray ? other : server, flaw: flaw, time: time, open: open)
        }
        var checkup = Checkup()
        checkup.clock = time.leaseClock
        let findings = try await store.diagnose(checkup)
        #expect(open.withLock { $0 } == 0)
        for base in [server, other] { await base.close() }
        return findings
    }

    @Test func `A store in memory passes, although each of its clients has locks of its own`() async throws {
        try await NamedStore(url: "memory:") { _ in MemoryStore() }.diagnose().expect(.ok, "trial", saying: "it takes")
    }

    @Test(arguments: [Flaw.none, .slowHandOvers(1)])
    func `A store that works passes, also after one pause`(_ flaw: Flaw) async throws {
        try await diagnose(flaw).expect(.ok, "trial", saying: "kept 10 contenders out")
    }

    @Test(arguments: [
        (Flaw.grantsAll, "two claims held one lock"), (.stray(client: 1), "two claims held one lock"),
        (.stray(client: 10), "two claims held one lock"), (.repeatsToken, "token did not increase"),
        (.renewsOneAtATime, "cannot be renewed together"),
    ])
    func `A store that breaks a promise is not fit`(_ flaw: Flaw, _ words: String) async throws {
        try await diagnose(flaw).expect(.unfit, "trial", saying: words)
    }

    @Test func `Slow hand-overs get a warning`() async throws {
        try await diagnose(.slowHandOvers(2)).expect(.warning, "trial", saying: "s after its release")
    }
}
