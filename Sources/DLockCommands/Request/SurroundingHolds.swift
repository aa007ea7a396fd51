import DistributedLocks

/// The locks of the enclosing `dlock` processes. Each `dlock run` adds its own to `DLOCK_HELD` for its command, so that
/// a nested `dlock` can notice that it waits for one of them. An entry has the store, the lock's name, and its owner:
/// the random ID of that acquire.
///
/// The list is a hint, not a proof: a process that a command has left behind keeps its variables, and runs on when the
/// lock has another holder. Only the store knows who holds a lock.
struct SurroundingHolds: Hashable, Sendable {
    /// A lock, and the URL of its store.
    struct Hold: Hashable, Sendable {
        let store: String
        let lock: OuterHold
    }

    /// The enclosing locks, with the innermost last.
    private(set) var holds: [Hold]

    static let variable = OuterHold.variable
    /// The limit for the variable, in bytes. A longer one would take room from the command's arguments. Beyond the
    /// limit, the outermost locks are left out.
    private static let longestText = 16_384

    /// Reads the variable that the enclosing `dlock` has set.
    init(_ environment: ChildEnvironment) {
        holds = (environment[Self.variable]?.text ?? "").split(separator: " ").compactMap { Hold($0) }
    }

    /// The enclosing locks in the store with this URL.
    func locks(in store: String) -> [OuterHold] { holds.filter { $0.store == store }.map(\.lock) }

    /// Adds the locks of a run.
    ///
    /// - Parameters:
    ///   - leases: The leases.
    ///   - name: The lock that the command line names first; a `dlock` in the command counts as inside of that one.
    ///   - store: The URL of the store.
    ///   - pinned: Its URL in `DLOCK_HELD_STORE`.
    mutating func add(_ leases: LeaseGroup, first name: LockName, in store: String, pinnedAs pinned: String) {
        // A nested dlock of any version compares URLs as text, so a lock is listed under each URL of its store.
        let urls = aliases(of: pinned).union([store, pinned]).sorted()
        let others = leases.leases.filter { $0.name != name }
        for lease in others + leases.leases.filter({ $0.name == name }) {
            let lock = OuterHold(name: lease.name, owner: lease.owner)
            holds += urls.map { Hold(store: $0, lock: lock) }
        }
    }

    /// All URLs under which the locks of a store are listed.
    private func aliases(of store: String) -> Set<String> {
        let locks = Set(locks(in: store))
        return Set(holds.filter { locks.contains($0.lock) }.map(\.store))
    }

    /// The value of ``variable``.
    var text: String {
        var words: [String] = []
        var room = Self.longestText
        for hold in holds.reversed() {
            let word = hold.description
            room -= word.utf8.count + 1
            if room < 0 { break }
            words.append(word)
        }
        return words.reversed().joined(separator: " ")
    }
}

extension SurroundingHolds.Hold: CustomStringConvertible {
    /// Reads what ``description`` writes; `nil` for anything else.
    init?(_ text: Substring) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 3, let owner = OwnerID(parts[0]), let name = PercentCoding.decode(parts[1]),
            let name = try? LockName(bytes: ForeignText.decode(name)), let store = PercentCoding.decode(parts[2])
        else { return nil }
        self.init(store: store, lock: OuterHold(name: name, owner: owner))
    }

    /// `OWNER:NAME:STORE`, the last two percent-encoded.
    var description: String {
        let name = PercentCoding.encode(ForeignText.encode(Array(lock.name.bytes)))
        return "\(lock.owner):\(name):\(PercentCoding.encode(store, also: "/"))"
    }
}

extension LockStatus {
    /// Whether one of the enclosing holds still holds this lock.
    func isHeld(by outer: [OuterHold], exclusively: Bool = false) -> Bool {
        holders(among: outer).contains { !exclusively || $0.mode == .exclusive }
    }
}
