/// Which claims of a session are for which name, and which names have been held for so long that their files have to be
/// watched.
///
/// The file of a name that a session only waits for is not watched: waiters learn from the holder, or from its end.
struct NameUses {
    private struct Use {
        var owners: [OwnerID: Int] = [:]
        var holds = 0
        var isWatched = false
    }

    private var uses: [LockName: Use] = [:]
    /// Names that have been held since the last look.
    private var fresh: Set<LockName> = []
    /// Names that have been held since the look before that.
    private var aging: Set<LockName> = []
    /// Names that were watched and are no longer held.
    private var ended: Set<LockName> = []

    /// All names in use.
    var all: [LockName] { Array(uses.keys) }

    /// Whether a name is in use.
    func contains(_ name: LockName) -> Bool { uses[name] != nil }

    /// The owners of the claims on a name.
    func owners(of name: LockName) -> [OwnerID] { uses[name].map { Array($0.owners.keys) } ?? [] }

    /// Whether the next look would change nothing.
    var isSettled: Bool { fresh.isEmpty && aging.isEmpty && ended.isEmpty }

    mutating func add(_ claim: LockClaim, isHeld: Bool) {
        uses[claim.name, default: Use()].owners[claim.owner, default: 0] += 1
        guard isHeld, let index = uses.index(forKey: claim.name) else { return }
        uses.values[index].holds += 1
        if uses.values[index].holds == 1 { fresh.insert(claim.name) }
    }

    mutating func remove(_ claim: LockClaim, isHeld: Bool) {
        guard let index = uses.index(forKey: claim.name), let count = uses.values[index].owners[claim.owner] else {
            return
        }
        uses.values[index].owners[claim.owner] = count > 1 ? count - 1 : nil
        if isHeld {
            uses.values[index].holds -= 1
            if uses.values[index].holds == 0 {
                if uses.values[index].isWatched { ended.insert(claim.name) }
                uses.values[index].isWatched = false
                if !fresh.isEmpty { fresh.remove(claim.name) }
                if !aging.isEmpty { aging.remove(claim.name) }
            }
        }
        if uses.values[index].owners.isEmpty { uses.remove(at: index) }
    }

    /// Called at each beat of the session's thread.
    ///
    /// - Returns: The names to watch from now on, which have been held for a whole beat, and the names that no longer
    ///   need a watch.
    mutating func age() -> (started: Set<LockName>, ended: Set<LockName>) {
        let returned = ended.filter { name in uses[name].map { $0.holds > 0 } ?? false }
        let started = aging.union(returned)
        for name in started { if let index = uses.index(forKey: name) { uses.values[index].isWatched = true } }
        let gone = ended.subtracting(returned)
        (aging, fresh, ended) = (fresh.subtracting(returned), [], [])
        return (started, gone)
    }
}
