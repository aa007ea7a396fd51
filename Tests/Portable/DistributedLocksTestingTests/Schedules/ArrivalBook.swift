import DistributedLocks

/// Passes requests to a store, and records their order and their grants.
///
/// An actor, so that no other request comes between the entry in the book and the store's own first step.
actor ArrivalBook: LockStore {
    struct Arrival: Sendable {
        let claim: LockClaim
        let goesNext: Bool
        var token: FencingToken?
    }

    nonisolated let base: any LockStore
    private var arrivals: [LockName: [Arrival]] = [:]

    init(_ base: any LockStore) {
        self.base = base
    }

    nonisolated var label: String { base.label }
    nonisolated var clock: LeaseClock { base.clock }
    nonisolated var capabilities: StoreCapabilities { base.capabilities }

    func acquire(_ request: LockRequest) async throws -> Acquisition {
        let name = request.claim.name
        let place = arrivals[name, default: []].count
        arrivals[name, default: []].append(Arrival(claim: request.claim, goesNext: request.holder.goesNext))
        let acquisition = try await base.acquire(request)
        if case .granted(let grant) = acquisition { arrivals[name]?[place].token = grant.token }
        return acquisition
    }

    func renew(_ requests: [RenewalRequest]) async -> [Renewal] { await base.renew(requests) }
    func release(_ claim: LockClaim) async throws -> ClaimRemoval { try await base.release(claim) }
    func release(_ claim: LockClaim, after delay: Duration) async throws -> ClaimRemoval {
        try await base.release(claim, after: delay)
    }
    nonisolated func detach(_ claim: LockClaim) { base.detach(claim) }
    func attach(_ request: RenewalRequest, token: FencingToken) async throws -> Grant? {
        try await base.attach(request, token: token)
    }
    func changeMode(of claim: LockClaim, to mode: LockMode) async throws -> ModeChange {
        try await base.changeMode(of: claim, to: mode)
    }
    func status(of name: LockName) async throws -> LockStatus { try await base.status(of: name) }
    func status(of name: LockName, raising signal: ChangeSignal) async throws -> LockStatus {
        try await base.status(of: name, raising: signal)
    }
    func list() async throws -> [LockStatus] { try await base.list() }
    func forceRelease(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        try await base.forceRelease(name, from: condition)
    }
    func note(of name: LockName) async throws -> LockNote { try await base.note(of: name) }
    func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool {
        try await base.writeNote(bytes, under: claim, keptFor: time)
    }
    func close() async { await base.close() }

    /// The claim that was granted with `token`.
    func claim(of name: LockName, token: FencingToken) -> LockClaim? {
        arrivals[name]?.first { $0.token == token }?.claim
    }

    /// First come, first served, with growing tokens: granted requests have tokens in the order of their arrival.
    /// Only one that goes next may pass another, and only an ordinary one.
    ///
    /// - Returns: The fault; `nil` if there is none.
    func disorder() -> String? {
        for (name, arrivals) in arrivals {
            var highest = FencingToken(rawValue: 0)
            var highestOfNext = highest
            for arrival in arrivals {
                guard let token = arrival.token else { continue }
                guard token > (arrival.goesNext ? highestOfNext : highest) else {
                    return "\(name): in order of arrival, tokens are \(arrivals.compactMap(\.token))"
                }
                highest = max(highest, token)
                if arrival.goesNext { highestOfNext = token }
            }
        }
        return nil
    }
}
