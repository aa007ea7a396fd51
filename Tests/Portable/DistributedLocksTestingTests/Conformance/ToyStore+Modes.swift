import DistributedLocks

extension ToyStore {
    func changeMode(of claim: LockClaim, to mode: LockMode) async throws -> ModeChange {
        prune(claim.name)
        var queue = self[claim.name]
        let index = queue.holders.firstIndex { $0.claim.owner == claim.owner }
        guard let index, let token = queue.holders[index].grant?.token else {
            return flaw == .changesModeOfStrangers ? .changed(FencingToken(rawValue: lastToken)) : .notHeld
        }
        guard queue.holders[index].claim.mode != mode else { return .changed(token) }
        if mode == .exclusive {
            let isAlone = queue.holders.count == 1 || flaw == .upgradesBesideReaders
            guard isAlone, queue.waiters.isEmpty || flaw == .upgradesBeforeWaiters else { return .refused }
        }
        queue.holders[index].claim = LockClaim(name: claim.name, mode: mode, owner: claim.owner)
        if mode == .exclusive ? flaw != .upgradeKeepsToken : flaw == .downgradeChangesToken {
            lastToken += 1
            let validity = validity(queue.holders[index].ttl, isTooLong: false)
            let token = FencingToken(rawValue: lastToken)
            let signal = queue.holders[index].grant?.lossSignal
            queue.holders[index].grant = Grant(claim: claim, token: token, validity: validity, lossSignal: signal)
        }
        self[claim.name] = queue
        if flaw != .downgradeWakesNoReaders { promote(claim.name) }
        return .changed(queue.holders[index].grant?.token ?? token)
    }
}
