import DistributedLocks

extension ToyStore {
    func note(of name: LockName) async throws -> LockNote {
        let time = flaw == .noteTimeStandsStill ? UnixTime(microseconds: 0) : WallClock.system.now
        return LockNote(bytes: flaw == .sharesNotes ? notes.values.first ?? [] : notes[name] ?? [], storeTime: time)
    }

    func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool {
        prune(claim.name)
        guard flaw == .noteIgnoresOwner || self[claim.name].holders.contains(where: { $0.claim == claim }) else {
            return false
        }
        if flaw == .losesNotes || flaw == .keepsFirstNote && notes[claim.name] != nil { return true }
        notes[claim.name] = bytes
        return true
    }
}
