import DistributedLocks

/// One stretch of work under some leases, in the modes that they had at its start.
struct Reliance {
    private struct Claim {
        let id: String
        let name: String
        let mode: LockMode
        let lease: Lease
    }

    private let call: WorkloadCall
    private let claims: [Claim]
    private let start: Int64

    private var workload: Workload { call.workload }

    init(on leases: [Lease], by call: WorkloadCall) {
        var claims = leases.map { Claim(id: call.workload.nextID(), name: $0.name.text, mode: $0.mode, lease: $0) }
        // The holder of a resource also excludes a drain of its pool.
        let pool = WorkloadCall.Kind.pool.names[0]
        if call.kind == .pool, claims[0].name != pool {
            claims.append(Claim(id: call.workload.nextID(), name: pool, mode: .shared, lease: leases[0]))
        }
        self.call = call
        self.claims = claims
        start = call.workload.now()
    }

    /// Whether the store still has to keep all claims. Closing, resigning and a failed detach do not end that.
    var isKept: Bool { claims.allSatisfy { isKept($0.lease) } }

    /// Reports that the work has relied on its claims until `time`.
    func report(until time: Int64) {
        for claim in claims {
            var hold = WorkloadEvent.Hold(
                claim.name,
                mode: claim.mode.word,
                owner: "\(claim.lease.owner)",
                asked: call.asked,
                time: start...time
            )
            hold.hasEnded = !claim.lease.state(at: call.service.clock.now).isValid
            workload.record(.held(id: claim.id, hold))
        }
    }

    private func isKept(_ lease: Lease) -> Bool {
        let now = call.service.clock.now
        let state = lease.state(at: now)
        guard !state.isValid else { return true }
        let isInTime = lease.validUntil.map { now < $0 } ?? true
        // A detach has failed, or another task has resigned.
        guard state != .released else { return isInTime }
        guard state == .lost(.closed) else { return false }
        guard !isInTime else { return true }
        // The renewals have stopped, which needs a cause. A resource may have ended with its entry, under another name.
        if workload.settings.isHealthy, call.kind != .holdLimits, call.kind != .pool {
            workload.record(.lost(name: lease.name.text, call.asked...workload.now()))
        }
        return false
    }
}
