import DistributedLocksTesting
import Synchronization

@testable import DistributedLocks

/// A door that stays shut until the test opens it. A cancellation does not end a wait at it.
struct Gate: Sendable {
    private let latch = Latch<Void>()

    /// Records the waiting calls of a ``ScriptedStore``.
    @TaskLocal static var register: (@Sendable (Latch<Void>) -> Void)?

    func pass() async {
        Gate.register?(latch)
        _ = await latch.value(for: latch.enter())
    }

    func open() { latch.open(()) }
}

/// A store that grants everything, confirms everything and takes everything back, unless a test says otherwise; and
/// that records its requests.
final class ScriptedStore: LockStore {
    typealias Acquiring = @Sendable (LockRequest) async throws -> Acquisition
    typealias Renewing = @Sendable ([RenewalRequest]) async -> [Renewal]
    typealias Releasing = @Sendable (LockClaim) async throws -> ClaimRemoval
    typealias Keeping = @Sendable (LockClaim, Duration) async throws -> ClaimRemoval

    private struct Scripts {
        var acquire: Acquiring?
        var renew: Renewing?
        var release: Releasing?
        var keep: Keeping?
        var lastToken: UInt64 = 0
        /// Where renewals and releases have been held up.
        var gates: [Latch<Void>] = []
    }

    let label = "scripted:"
    let clock: LeaseClock
    let capabilities: StoreCapabilities
    let acquired = Recorder<LockRequest>()
    let renewed = Recorder<[RenewalRequest]>()
    let released = Recorder<LockClaim>()
    /// Claims that were to be given back later, and after how long.
    let kept = Recorder<(claim: LockClaim, delay: Duration)>()
    let detached = Recorder<LockClaim>()
    /// The modes that were asked for. Each such request is cancelled.
    let modeChanges = Recorder<LockMode>()
    let closed = Recorder<Bool>()
    private let scripts = Mutex(Scripts())

    init(
        clock: LeaseClock,
        modes: Set<LockMode.Kind> = Set(LockMode.Kind.allCases),
        lifetime: StoreCapabilities.Lifetime = .expiring(.milliseconds(10) ... .seconds(3_600)),
        listsNames: Bool = false,
        releasesLater: Bool = false,
        detachesLeases: Bool = false,
        changesModes: Bool = false
    ) {
        self.clock = clock
        capabilities = StoreCapabilities(
            modes: modes,
            ordering: .fifo,
            lifetime: lifetime,
            listsNames: listsNames,
            forcesRelease: false,
            signalsLoss: true,
            releasesLater: releasesLater,
            detachesLeases: detachesLeases,
            changesModes: changesModes
        )
    }

    func onAcquire(_ script: @escaping Acquiring) { scripts.withLock { $0.acquire = script } }
    func onRenew(_ script: @escaping Renewing) { scripts.withLock { $0.renew = script } }
    func onRelease(_ script: @escaping Releasing) { scripts.withLock { $0.release = script } }
    func onKeep(_ script: @escaping Keeping) { scripts.withLock { $0.keep = script } }

    /// From now on the store grants requests when the gate is open.
    func stallAcquires() -> Gate {
        let gate = Gate()
        onAcquire { request in
            await gate.pass()
            return .granted(self.grant(request))
        }
        return gate
    }

    /// From now on the store gives this answer to renewals when the gate is open.
    func stallRenewals(_ answer: Renewal) -> Gate {
        let gate = Gate()
        onRenew { requests in
            await gate.pass()
            return requests.map { _ in answer }
        }
        return gate
    }

    /// From now on the store confirms releases when the gate is open.
    func stallReleases() -> Gate {
        let gate = Gate()
        onRelease { _ in
            await gate.pass()
            return .removed
        }
        return gate
    }

    /// From now on all grants have this signal.
    func signalLosses() -> LossSignal {
        let signal = LossSignal()
        onAcquire { .granted(self.grant($0, lossSignal: signal)) }
        return signal
    }

    /// From now on all renewals get this answer.
    func answerRenewals(_ answer: Renewal) { onRenew { $0.map { _ in answer } } }

    func acquire(_ request: LockRequest) async throws -> Acquisition {
        acquired.add(request)
        if let script = scripts.withLock({ $0.acquire }) { return try await script(request) }
        return .granted(grant(request))
    }

    func renew(_ requests: [RenewalRequest]) async -> [Renewal] {
        renewed.add(requests)
        if let script = scripts.withLock({ $0.renew }) {
            return await Gate.$register.withValue({ self.hold(at: $0) }) { await script(requests) }
        }
        return requests.map { .confirmed(validity($0.ttl)) }
    }

    func release(_ claim: LockClaim) async throws -> ClaimRemoval {
        released.add(claim)
        if let script = scripts.withLock({ $0.release }) {
            return try await Gate.$register.withValue({ self.hold(at: $0) }) { try await script(claim) }
        }
        return .removed
    }

    func release(_ claim: LockClaim, after delay: Duration) async throws -> ClaimRemoval {
        kept.add((claim, delay))
        if let script = scripts.withLock({ $0.keep }) {
            return try await Gate.$register.withValue({ self.hold(at: $0) }) { try await script(claim, delay) }
        }
        return .removed
    }

    func detach(_ claim: LockClaim) { detached.add(claim) }

    func attach(_ request: RenewalRequest, token: FencingToken) async throws -> Grant? {
        guard case .confirmed(let validity) = await renew([request]).first else { return nil }
        return Grant(claim: request.claim, token: token, validity: validity)
    }

    func changeMode(of claim: LockClaim, to mode: LockMode) async throws -> ModeChange {
        modeChanges.add(mode)
        throw CancellationError()
    }

    func status(of name: LockName) async throws -> LockStatus { LockStatus(name: name) }

    func close() async { closed.add(true) }

    private func hold(at gate: Latch<Void>) { scripts.withLock { $0.gates.append(gate) } }

    /// How many renewals and releases wait at a gate that is shut. One that only has not returned yet is about to.
    var inFlight: Int { scripts.withLock { $0.gates.count { $0.current == nil } } }

    /// The default grant of the store, as confirmed now.
    func grant(_ request: LockRequest, lossSignal: LossSignal? = nil) -> Grant {
        let token = scripts.withLock { scripts in
            scripts.lastToken += 1
            return scripts.lastToken
        }
        return Grant(
            claim: request.claim,
            token: FencingToken(rawValue: token),
            validity: validity(request.ttl),
            lossSignal: lossSignal
        )
    }

    func validity(_ ttl: Duration) -> Grant.Validity {
        guard case .expiring = capabilities.lifetime else { return .unlimited }
        return .until(LeaseTerm(ttl: ttl).deadline(confirmedBySending: clock.now))
    }

    var unreachable: LockError { .unreachable(store: label, reason: "no answer") }
}
