import DistributedLocks
import Synchronization

@testable import ZooKeeperLocks

/// A store with a flaw, between the real one and the service.
final class FlawedStore: StoreFacets {
    let isInterruptible = true

    private let store: ZooKeeperStore
    private let flaw: ZooKeeperFlaw
    private let lastTokens = Mutex<[LockName: FencingToken]>([:])

    /// Makes a store that behaves as another one, but for a flaw.
    init(_ store: ZooKeeperStore, _ flaw: ZooKeeperFlaw) {
        self.store = store
        self.flaw = flaw
    }

    var label: String { store.label }
    var clock: LeaseClock { store.clock }
    var capabilities: StoreCapabilities { store.capabilities }
    var executor: (any TaskExecutor)? { store.executor }

    func acquire(_ request: LockRequest) async throws -> Acquisition {
        let name = request.claim.name
        let early = lastTokens.withLock { $0[name] }
        let acquisition = try await store.acquire(request)
        guard case .granted(let grant) = acquisition else { return acquisition }
        lastTokens.withLock { $0[name] = max($0[name] ?? grant.token, grant.token) }
        return .granted(
            Grant(
                claim: grant.claim,
                token: token(grant, early),
                validity: spoiled(grant.validity),
                lossSignal: flaw == .tellsNoLoss ? LossSignal() : grant.lossSignal
            )
        )
    }

    private func token(_ grant: Grant, _ early: FencingToken?) -> FencingToken {
        switch flaw {
        case .earlyToken: return early ?? grant.token
        case .tokenBeginsAnew:
            let path = store.claims.holding(of: grant.claim.owner)?.nodes.paths.first ?? ""
            let number = path.split(separator: "/").last.flatMap { ContenderNode(String($0)) }?.sequence
            return number.map { FencingToken(rawValue: UInt64($0) + 1) } ?? grant.token
        default: return grant.token
        }
    }

    private func spoiled(_ validity: Grant.Validity) -> Grant.Validity {
        switch (flaw, validity) {
        case (.lateDeadline, .until(let deadline)): .until(deadline.advanced(by: .seconds(1)))
        case (.deadlineFromArrival, .until): afterTimeout
        default: validity
        }
    }

    private var afterTimeout: Grant.Validity { .until(clock.now.advanced(by: store.client.view.times.timeout)) }

    func renew(_ requests: [RenewalRequest]) async -> [Renewal] {
        await store.renew(requests).map { renewal in
            switch (flaw, renewal) {
            case (.tellsNoLoss, .refused): .confirmed(afterTimeout)
            case (_, .confirmed(let validity)): .confirmed(spoiled(validity))
            default: renewal
            }
        }
    }

    func release(_ claim: LockClaim) async throws -> ClaimRemoval {
        do {
            return try await store.release(claim)
        } catch {
            if flaw == .withdrawsOnce { return .removed }
            throw error
        }
    }

    func status(of name: LockName) async throws -> LockStatus { try await store.status(of: name) }

    func list() async throws -> [LockStatus] { try await store.list() }

    func forceRelease(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        try await store.forceRelease(name, from: condition)
    }

    func note(of name: LockName) async throws -> LockNote { try await store.note(of: name) }

    func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool {
        try await store.writeNote(bytes, under: claim, keptFor: time)
    }

    func close() async { await store.close() }
}
