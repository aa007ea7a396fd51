import DistributedLocks
import DistributedLocksTesting
import TestSupport
import Testing

@Suite struct FlawTests {
    @Test(arguments: StoreConformance.checks, [false, true])
    func `A toy store without a flaw passes each check`(_ check: ConformanceCheck, expires: Bool) async throws {
        try await run(check, nil, expires: expires, limit: .seconds(30)).cancelTestIfSkipped()
    }

    @Test(arguments: Flaw.allCases)
    func `A toy store with a flaw fails the check for it`(_ flaw: Flaw) async throws {
        let findings = flaw.seenBy.map { ($0, false) } + flaw.stuckIn.map { ($0, true) }
        #expect(!findings.isEmpty)
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (name, isStuck) in findings {
                let check = try #require(StoreConformance.checks.first { $0.name == name })
                group.addTask {
                    let limit = isStuck ? Duration.seconds(1) : waitTimeout
                    let failure = try await self.failure(of: check, flaw, limit: limit)
                    #expect(failure?.check == name)
                    #expect(failure?.isStuck == isStuck, "\(failure.map(String.init(describing:)) ?? "")")
                }
            }
            try await group.waitForAll()
        }
    }

    /// All clients of a toy store are one object, so it cannot have this flaw.
    @Test func `A client that leaves its claims when it closes fails the check for that`() async throws {
        struct Client: LockStore {
            let base: MemoryStore
            var label: String { base.label }
            var clock: LeaseClock { base.clock }
            var capabilities: StoreCapabilities { base.capabilities }
            func acquire(_ request: LockRequest) async throws -> Acquisition { try await base.acquire(request) }
            func release(_ claim: LockClaim) async throws -> ClaimRemoval { try await base.release(claim) }
            func status(of name: LockName) async throws -> LockStatus { try await base.status(of: name) }
            func close() {}
        }
        let clock = ManualClock()
        let client = Client(base: MemoryStore(clock: clock.leaseClock))
        let check = try #require(StoreConformance.checks.first { $0.name == "closing.inFlight" })
        await #expect(throws: ConformanceFailure.self) {
            try await check.run(on: StoreFixture(clock: clock) { client })
        }
    }

    @Test func `Each check fails for some flaw, except the one that does not depend on the store`() {
        let found = Set(Flaw.allCases.flatMap { $0.seenBy + $0.stuckIn } + ["closing.inFlight"])
        #expect(Set(StoreConformance.checks.map(\.name)).subtracting(found) == ["services.unsupported"])
        #expect(StoreConformance.checks.count == Set(StoreConformance.checks.map(\.name)).count)
    }

    /// How `check` fails for a store with `flaw`; `nil` if it does not.
    private func failure(of check: ConformanceCheck, _ flaw: Flaw, limit: Duration) async throws -> ConformanceFailure?
    {
        do {
            _ = try await run(check, flaw, expires: true, limit: limit)
            return nil
        } catch let failure as ConformanceFailure {
            return failure
        }
    }

    private func run(
        _ check: ConformanceCheck,
        _ flaw: Flaw?,
        expires: Bool,
        limit: Duration
    ) async throws -> ConformanceOutcome {
        let clock = ManualClock()
        let store = ToyStore(flaw, clock: clock.leaseClock, expires: expires)
        var fixture = StoreFixture(clock: clock) { store }
        fixture.limit = limit
        fixture.network = ToyNetwork(store: store)
        fixture.setClockBack = { await store.setClockBack($0) }
        return try await check.run(on: fixture)
    }
}
