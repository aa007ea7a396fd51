import DistributedLocks

/// Decides when `dlock serve` may send a lock request to the store, so that the requests for one name arrive in the
/// order in which its client process, the "owner", has written them. A value without I/O.
///
/// ```
/// waiting ──▶ sent ──▶ answered ──▶ ended
///             └───────────┴──▶ releasing ──▶ ended
/// ```
///
/// A request is sent once the store has answered the one before it. Then all requests that have waited meanwhile leave
/// together, as a *run*, if the store takes that. Later ones join the run while it is under way. A
/// request that has no other before it begins no run, so that a store can batch it with those for other names.
///
/// A try (a request that does not wait for the lock) joins no run. It also waits for the owner's releases of the name,
/// since it would otherwise find the lock busy.
struct RequestOrder {
    struct Entry: Equatable {
        let id: Int64
        /// The mode of a request that does not wait for the lock; `nil` for all others.
        let tryMode: LockMode?
        /// Whether the store can take it in a run.
        var joinsRun = false
        var attempt = Attempt.none
        /// Its claim, once the store has linked it to the one before it.
        var owner: OwnerID?
    }

    /// How far a request of a run has got.
    enum Attempt: Equatable {
        case none
        /// Its first attempt is under way on this connection.
        case first(connection: Int)
        /// That has failed, with or without an effect.
        case failed
    }

    /// The most unanswered requests of a run. So a burst for one name does not delay renewals on the same connection.
    static let longestRun = 64

    /// The requests for one name that wait, or that others wait for.
    private struct Line {
        var waiting: [Entry] = []
        var sent: [Entry] = []
        /// Whether the requests in `sent` are a run.
        var isRun = false
        var releasing: Set<Int64> = []
        var lastAnswer: LeaseClock.Instant?

        var isEmpty: Bool { waiting.isEmpty && sent.isEmpty && releasing.isEmpty }

        func admits(_ entry: Entry) -> Bool {
            guard sent.isEmpty else { return isRun && entry.joinsRun && sent.count < longestRun }
            return entry.tryMode == nil || releasing.isEmpty
        }

        mutating func add(_ entry: Entry) -> Admission {
            guard waiting.isEmpty, admits(entry) else {
                waiting.append(entry)
                return .later
            }
            isRun = !sent.isEmpty
            sent.append(entry)
            return isRun ? .inRun : .alone
        }

        mutating func admitWaiting() -> [Int64] {
            let formerCount = sent.count
            for entry in waiting {
                guard admits(entry) else { break }
                isRun = entry.joinsRun
                sent.append(entry)
            }
            waiting.removeFirst(sent.count - formerCount)
            return sent[formerCount...].map(\.id)
        }

        mutating func beginAttempt(of id: Int64, on connection: Int) -> Clearance {
            guard let index = sent.firstIndex(where: { $0.id == id }) else { return .go }
            guard sent[index].attempt == .none else {
                sent[index].attempt = .failed
                return index == 0 ? .go : .wait(isRetry: true)
            }
            let attempt = Attempt.first(connection: connection)
            guard sent[..<index].allSatisfy({ $0.attempt == attempt }) else { return .wait(isRetry: false) }
            sent[index].attempt = attempt
            return .go
        }

        mutating func link(_ id: Int64, as owner: OwnerID) -> OwnerID? {
            guard let index = sent.firstIndex(where: { $0.id == id }) else { return nil }
            sent[index].owner = owner
            return sent[..<index].last { $0.owner != nil }?.owner
        }

        mutating func attemptFailed(of id: Int64) {
            guard let index = sent.firstIndex(where: { $0.id == id }), sent[index].attempt != .none else { return }
            sent[index].attempt = .failed
        }
    }

    enum Admission: Equatable {
        case alone
        case inRun
        /// It is among the ids that a later event returns. It is part of a run then, if it joins runs.
        case later
    }

    enum Clearance: Equatable {
        case go
        case wait(isRetry: Bool)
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

    /// The requests that have been admitted and not answered, in their order.
    func unanswered(for name: LockName) -> [Entry] { lines[name]?.sent ?? [] }

    /// Returns when and how the request may be sent.
    mutating func add(_ entry: Entry, for name: LockName) -> Admission {
        lines[name, default: Line()].add(entry)
    }

    /// A request of a run is about to be written to a connection.
    ///
    /// A first attempt may follow the first attempts of all earlier requests on the same connection: the server gets
    /// them in that order, or only a part from the start. After a failure, the requests go one by one.
    mutating func beginAttempt(of id: Int64, for name: LockName, on connection: Int) -> Clearance {
        lines[name]?.beginAttempt(of: id, on: connection) ?? .go
    }

    /// See `RequestTurn.link(_:)`.
    mutating func link(_ id: Int64, for name: LockName, as owner: OwnerID) -> OwnerID? {
        lines[name]?.link(id, as: owner)
    }

    mutating func attemptFailed(of id: Int64, for name: LockName) {
        lines[name]?.attemptFailed(of: id)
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
            return line.admitWaiting()
        }
    }

    /// A request has had its turn, and nothing waits for its answer. Returns the requests to send now.
    mutating func passed(_ id: Int64, for name: LockName) -> [Int64] {
        update(name) { line in
            line.sent.removeAll { $0.id == id }
            return line.admitWaiting()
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
            guard let mode = refused.tryMode, line.admits(refused) else { return line.admitWaiting() }
            let tries = Array(line.waiting.prefix { $0.tryMode == mode })
            guard !tries.isEmpty else { return line.admitWaiting() }
            line.waiting.removeFirst(tries.count)
            line.sent = tries
            return tries.map(\.id)
        }
    }

    /// A request has ended, in any state. Returns the requests to send now.
    mutating func ended(_ id: Int64, for name: LockName) -> [Int64] {
        update(name) { line in
            line.waiting.removeAll { $0.id == id }
            line.sent.removeAll { $0.id == id }
            line.releasing.remove(id)
            return line.admitWaiting()
        }
    }

    private mutating func update(_ name: LockName, _ change: (inout Line) -> [Int64]) -> [Int64] {
        guard var line = lines.removeValue(forKey: name) else { return [] }
        let admitted = change(&line)
        if !line.isEmpty { lines[name] = line }
        return admitted
    }
}
