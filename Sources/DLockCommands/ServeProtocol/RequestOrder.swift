import DistributedLocks

/// Decides when `dlock serve` may send a lock request to the store, so that the requests for one name arrive in the
/// order in which its client process, the "owner", has written them. A value without I/O.
///
/// ```
/// waiting ──▶ sent ──▶ answered ──▶ ended
///             └───────────┴──▶ releasing ──▶ ended
/// ```
///
/// A request is sent once the store has answered the one before it. A try (a request that does not wait for the lock)
/// also waits for the owner's releases of the name, since it would otherwise find the lock busy.
struct RequestOrder {
    struct Entry: Equatable {
        let id: Int64
        /// The mode of a request that does not wait for the lock; `nil` for all others.
        let tryMode: LockMode?
    }

    /// The requests for one name that wait, or that others wait for.
    private struct Line {
        var waiting: [Entry] = []
        var sent: [Entry] = []
        var releasing: Set<Int64> = []
        var lastAnswer: LeaseClock.Instant?

        var isEmpty: Bool { waiting.isEmpty && sent.isEmpty && releasing.isEmpty }

        func admits(_ entry: Entry) -> Bool {
            guard sent.isEmpty else { return false }
            return entry.tryMode == nil || releasing.isEmpty
        }

        mutating func add(_ entry: Entry) -> Bool {
            let isAdmitted = waiting.isEmpty && admits(entry)
            if isAdmitted {
                sent.append(entry)
            } else {
                waiting.append(entry)
            }
            return isAdmitted
        }
    }

    private var lines: [LockName: Line] = [:]

    var isEmpty: Bool { lines.isEmpty }

    /// When the store has last answered a request that others wait behind.
    func lastAnswer(for name: LockName) -> LeaseClock.Instant? { lines[name]?.lastAnswer }

    /// How many earlier requests the store has not answered yet.
    func count(aheadOf id: Int64, for name: LockName) -> Int {
        guard let line = lines[name], let index = line.waiting.firstIndex(where: { $0.id == id }) else { return 0 }
        return line.sent.count + index
    }

    /// Returns whether the request may be sent at once.
    mutating func add(_ entry: Entry, for name: LockName) -> Bool {
        lines[name, default: Line()].add(entry)
    }

    /// The owner has released or withdrawn an open request.
    mutating func release(_ id: Int64, of name: LockName) {
        lines[name, default: Line()].releasing.insert(id)
    }

    /// The store has queued or granted a request. Returns the requests to send now.
    mutating func answered(_ id: Int64, for name: LockName, at now: LeaseClock.Instant) -> [Int64] {
        update(name) { line in
            guard line.sent.contains(where: { $0.id == id }) else { return [] }
            line.sent.removeAll { $0.id == id }
            line.lastAnswer = now
            return Self.admitNext(&line)
        }
    }

    /// A request has had its turn, and nothing waits for its answer. Returns the requests to send now.
    mutating func passed(_ id: Int64, for name: LockName) -> [Int64] {
        update(name) { line in
            line.sent.removeAll { $0.id == id }
            return Self.admitNext(&line)
        }
    }

    /// The store has refused a try, since the lock is busy. Returns the requests to send now.
    ///
    /// The same tries behind it are sent together, or a burst would need a round trip for each. Their order cannot be
    /// observed: one that fails could as well have failed together with this one.
    mutating func refused(_ id: Int64, for name: LockName, at now: LeaseClock.Instant) -> [Int64] {
        update(name) { line in
            guard let index = line.sent.firstIndex(where: { $0.id == id }) else { return [] }
            let refused = line.sent.remove(at: index)
            line.lastAnswer = now
            guard let mode = refused.tryMode, line.admits(refused) else { return Self.admitNext(&line) }
            let count = line.waiting.prefix { $0.tryMode == mode }.count
            return Self.admitNext(&line, count: max(count, 1))
        }
    }

    /// A request has ended, in any state. Returns the requests to send now.
    mutating func ended(_ id: Int64, for name: LockName) -> [Int64] {
        update(name) { line in
            line.waiting.removeAll { $0.id == id }
            line.sent.removeAll { $0.id == id }
            line.releasing.remove(id)
            return Self.admitNext(&line)
        }
    }

    private mutating func update(_ name: LockName, _ change: (inout Line) -> [Int64]) -> [Int64] {
        guard var line = lines.removeValue(forKey: name) else { return [] }
        let admitted = change(&line)
        if !line.isEmpty { lines[name] = line }
        return admitted
    }

    private static func admitNext(_ line: inout Line, count: Int = 1) -> [Int64] {
        guard let first = line.waiting.first, line.admits(first) else { return [] }
        line.sent = Array(line.waiting.prefix(count))
        line.waiting.removeFirst(count)
        return line.sent.map(\.id)
    }
}
