import DistributedLocks
import Synchronization

/// A store with every facet, which records the calls that show which path the core has taken.
final class FacetStore: StoreFacets {
    let releasesPromptly = true
    let base: MemoryStore
    private let declines: Bool
    private let recorded = Mutex<[String]>([])

    init(clock: LeaseClock, declines: Bool = false) {
        base = MemoryStore(clock: clock, lifetime: .expiring(.seconds(1)...(.seconds(3_600))))
        self.declines = declines
    }

    var calls: [String] { recorded.withLock { $0 } }
    var label: String { base.label }
    var clock: LeaseClock { base.clock }
    var capabilities: StoreCapabilities { base.capabilities }
    var connectWait: Duration { .seconds(7) }
    var requestTimeout: Duration { .seconds(3) }

    private func record(_ call: String) { recorded.withLock { $0.append(call) } }

    func acquire(_ request: LockRequest) async throws -> Acquisition { try await base.acquire(request) }
    func status(of name: LockName) async throws -> LockStatus { try await base.status(of: name) }
    func close() async { await base.close() }
    func server(of name: LockName) -> String? { name.text }
    func lookupLimit(ofRequestAt start: LeaseClock.Instant) -> LeaseClock.Instant? { start }
    func isPartOfFailover(_ failure: LockError) -> Bool { true }
    func awaitConnection(for name: LockName, waitLimit: WaitLimit) async throws { record("awaitConnection") }

    func renew(_ requests: [RenewalRequest]) async -> [Renewal] {
        record("renew \(requests.count)")
        return await base.renew(requests)
    }

    func release(_ claim: LockClaim) async throws -> ClaimRemoval {
        record("release")
        return try await base.release(claim)
    }

    func release(_ claim: LockClaim, reportingTo report: @escaping @Sendable (PromptRelease) -> Void) {
        record("prompt release")
        if declines { report(.declined) } else { base.release(claim, reportingTo: report) }
    }

    func note(of name: LockName) async throws -> LockNote {
        record("note")
        return try await base.note(of: name)
    }

    func noteBytes(of name: LockName) async throws -> [UInt8] {
        record("noteBytes")
        return try await base.note(of: name).bytes
    }
}
