import DistributedLocks

/// One round of a ``ConnectionPlan``: all addresses of all names, in the manner of Happy Eyeballs
/// (https://www.rfc-editor.org/rfc/rfc8305).
///
/// The addresses of the names take turns, and of each name those of both versions of IP. The next attempt begins when
/// one has failed, or when the last one has not got anywhere for a quarter of a second. Each attempt goes on until its
/// time is up, or until another one has won.
///
/// Where servers are greeted one after the other, a server that is silent for a quarter of a second gives way to the
/// next one, as soon as a connection to that one is open. See ``SlowServerRetry`` for what follows if all others fail.
/// A slow server without an alternative is waited for.
struct ConnectionRace: Sendable {
    typealias Instant = LeaseClock.Instant
    typealias Effect = ConnectionPlan.Effect

    enum Stage: Hashable, Sendable {
        case opening(until: Instant)
        /// Open; waits for its greeting while another server is being greeted.
        case ready
        /// Open; the server gives way to another one if it is silent until then. `nil` once it has said anything.
        case greeting(yieldsAt: Instant?)
    }

    struct Attempt: Sendable {
        let endpoint: Endpoint
        let start: Instant
        var stage: Stage
    }

    private struct Candidate: Sendable {
        let endpoint: Endpoint
        /// How many addresses of the same name come before it.
        let rank: Int
    }

    private let terms: ConnectionTerms
    private var resolving: [ServerName]
    private let resolveEnd: Instant
    private var candidates: [Candidate] = []
    /// The address that is tried before all others, since its server has just answered.
    private var first: Endpoint?
    private var nextStart: Instant
    /// The addresses that are tried again when all have failed, and how many such attempts are left.
    private var retries: [Endpoint] = []
    private var retriesLeft: Int
    /// The addresses that failed quickly. If there are `retries`, each of these gets one more attempt first.
    /// Otherwise one lost connection to a primary would cost all retries of its replica.
    private var quickFailures: [Endpoint] = []
    private var haveRetriesBegun = false
    private(set) var slowRetry: SlowServerRetry
    private var failures: [ConnectionFailure] = []
    private(set) var attempts: [Int: Attempt] = [:]
    /// All addresses that have been found.
    private(set) var endpoints: Set<Endpoint> = []
    /// The addresses whose attempts took too long, since ``takeLate()`` was called last.
    private var late: [Endpoint] = []

    /// Begins a round: all names are being looked up. `retries` is for addresses that may lead elsewhere the next time.
    init(
        names: [ServerName],
        terms: ConnectionTerms,
        retries: Int = 0,
        slowRetry: SlowServerRetry = SlowServerRetry(),
        at now: Instant
    ) {
        retriesLeft = retries
        self.slowRetry = slowRetry
        self.terms = terms
        resolving = names
        resolveEnd = now.advanced(by: terms.timeout)
        nextStart = now
    }

    /// Begins a round with one address that is known.
    init(again endpoint: Endpoint, terms: ConnectionTerms, at now: Instant) {
        self.init(names: [], terms: terms, at: now)
        first = endpoint
        endpoints = [endpoint]
    }

    /// When ``clockReached(_:)`` has to be called; `nil` if never.
    var nextWake: Instant? {
        var wakes: [Instant] = attempts.values.compactMap { attempt in
            if case .opening(let until) = attempt.stage { until } else { nil }
        }
        if !resolving.isEmpty { wakes.append(resolveEnd) }
        if !isBlocked {
            if hasNext { wakes.append(nextStart) }
        } else if let yieldsAt = greeting?.yieldsAt {
            if firstReady != nil { wakes.append(yieldsAt) } else if hasNext { wakes.append(max(yieldsAt, nextStart)) }
        }
        return wakes.min()
    }

    /// The outcome of the round, once every address has failed; `nil` before.
    var outcome: (failure: ConnectionFailure, isHopeless: Bool)? {
        guard resolving.isEmpty, !hasNext, attempts.isEmpty else { return nil }
        // A full server will have room again. That matters more than a read-only standby beside it.
        let passingFailures = failures.filter { $0.kind == .passing }
        let passing = passingFailures.last(where: \.isFull) ?? passingFailures.last
        if var denied = failures.last(where: { $0.kind == .denied }) {
            // A server may not know a new user or password yet. Another one that cannot be reached now may know it.
            guard let passing else { return (denied, true) }
            denied.kind = .passing
            denied.reason += "; and \(passing.address ?? "another address"): \(passing.reason)"
            return (denied, false)
        }
        if let passing { return (passing, false) }
        return (failures.last ?? ConnectionFailure(.passing, "no address"), !failures.isEmpty)
    }

    mutating func resolved(_ name: ServerName, _ result: Result<[Endpoint], ConnectionFailure>) -> [Effect] {
        guard let index = resolving.firstIndex(of: name) else { return [] }
        resolving.remove(at: index)
        switch result {
        case .failure(let failure): return [note(failure.at("\(name)"))]
        case .success([]): return [note(ConnectionFailure(.passing, "the name has no address").at("\(name)"))]
        case .success(let found):
            let fresh = Self.interleaved(found.filter { endpoints.insert($0).inserted })
            candidates += fresh.enumerated().map { Candidate(endpoint: $1, rank: $0) }
            return []
        }
    }

    mutating func opened(_ attempt: Int, at now: Instant) -> [Effect] {
        guard case .opening? = attempts[attempt]?.stage else { return [] }
        guard isBlocked else { return greet(attempt, at: now) }
        attempts[attempt]?.stage = .ready
        return giveWay(at: now)
    }

    /// The server has said something: it does not give way to another one.
    mutating func heard(_ attempt: Int) {
        guard case .greeting? = attempts[attempt]?.stage else { return }
        attempts[attempt]?.stage = .greeting(yieldsAt: nil)
    }

    mutating func greetingResumed(_ attempt: Int, at now: Instant) {
        guard case .greeting? = attempts[attempt]?.stage else { return }
        attempts[attempt]?.stage = .greeting(yieldsAt: now.advanced(by: terms.delay))
    }

    mutating func failed(_ attempt: Int, _ failure: ConnectionFailure, at now: Instant) -> [Effect] {
        guard let ended = attempts.removeValue(forKey: attempt) else { return [] }
        nextStart = now
        planRetry(of: ended, after: failure, at: now)
        let failure = failure.at("\(ended.endpoint)")
        // The round reports its last failure, and the other servers have said more than a silent one.
        let position = slowRetry.hasStarted(ended.endpoint) ? 0 : failures.count
        failures.insert(failure, at: position)
        return [.attemptFailed(failure)] + greetReady(at: now)
    }

    mutating func again(_ attempt: Int) -> [Effect] {
        first = attempts.removeValue(forKey: attempt)?.endpoint ?? first
        return []
    }

    /// The addresses whose attempts took too long, each of them once.
    mutating func takeLate() -> [Endpoint] {
        defer { late = [] }
        return late
    }

    mutating func clockReached(_ now: Instant) -> [Effect] {
        var effects: [Effect] = []
        for attempt in overdueAttempts(at: now) {
            effects += dropLate(attempt, after: terms.timeout, at: now)
        }
        effects += giveWay(at: now)
        guard !resolving.isEmpty, resolveEnd <= now else { return effects }
        let late = resolving.map { ConnectionFailure.slowLookup(after: terms.timeout).at("\($0)") }
        resolving = []
        return effects + late.map { note($0) }
    }

    /// Starts the next attempt if one is due.
    mutating func startNext(at now: Instant, failures: [Endpoint: Int], _ number: inout Int) -> [Effect] {
        guard hasNext, !isBlocked || isSilent(at: now), attempts.isEmpty || nextStart <= now,
            let endpoint = takeNext(failures)
        else { return [] }
        number += 1
        let deadline = now.advanced(by: terms.timeout)
        attempts[number] = Attempt(endpoint: endpoint, start: now, stage: .opening(until: deadline))
        nextStart = now.advanced(by: terms.delay)
        return [.open(attempt: number, endpoint)]
    }

    /// Whether an address remains to be tried.
    private var hasNext: Bool { first != nil || !candidates.isEmpty || isRetryDue }

    private var isRetryDue: Bool {
        guard attempts.isEmpty else { return false }
        return slowRetry.isPlanned || !retries.isEmpty
    }

    /// The attempt whose server was greeted first.
    private var greeting: (attempt: Int, yieldsAt: Instant?)? {
        for (number, attempt) in attempts.sorted(by: { $0.key < $1.key }) {
            if case .greeting(let yieldsAt) = attempt.stage { return (number, yieldsAt) }
        }
        return nil
    }

    /// Whether no other server may be greeted at the moment.
    private var isBlocked: Bool { terms.greetsOneByOne && greeting != nil }

    /// The oldest open connection whose server has not been greeted.
    private var firstReady: Int? { attempts.filter { $0.value.stage == .ready }.keys.min() }

    /// Whether the server that is being greeted has been silent for too long.
    private func isSilent(at now: Instant) -> Bool {
        greeting?.yieldsAt.map { $0 <= now } ?? false
    }

    private mutating func takeNext(_ failures: [Endpoint: Int]) -> Endpoint? {
        if let first = first.take() { return first }
        if candidates.isEmpty, let slow = slowRetry.start() { return slow }
        if candidates.isEmpty, !retries.isEmpty { return takeRetry() }
        let next = candidates.indices.min { one, other in
            let (one, other) = (candidates[one], candidates[other])
            return (failures[one.endpoint] ?? 0, one.rank) < (failures[other.endpoint] ?? 0, other.rank)
        }
        return next.map { candidates.remove(at: $0).endpoint }
    }

    private mutating func planRetry(of attempt: Attempt, after failure: ConnectionFailure, at now: Instant) {
        guard retriesLeft > 0 else { return }
        let wasQuick = now < attempt.start.advanced(by: terms.delay)
        if failure.mayLeadElsewhere {
            retries.append(attempt.endpoint)
            retriesLeft -= 1
        } else if failure.kind == .passing, wasQuick, !haveRetriesBegun {
            quickFailures.append(attempt.endpoint)
        }
    }

    private mutating func takeRetry() -> Endpoint {
        haveRetriesBegun = true
        return quickFailures.isEmpty ? retries.removeFirst() : quickFailures.removeFirst()
    }

    private mutating func greet(_ attempt: Int, at now: Instant) -> [Effect] {
        attempts[attempt]?.stage = .greeting(yieldsAt: now.advanced(by: terms.delay))
        return [.greet(attempt: attempt)]
    }

    /// Greets the next server that waits for that.
    private mutating func greetReady(at now: Instant) -> [Effect] {
        guard greeting == nil, let next = firstReady else { return [] }
        return greet(next, at: now)
    }

    /// Replaces a server that is silent by the next one that has an open connection.
    private mutating func giveWay(at now: Instant) -> [Effect] {
        guard isBlocked, isSilent(at: now), firstReady != nil, let greeting else { return [] }
        if let silent = attempts[greeting.attempt] { slowRetry.gaveWay(silent.endpoint) }
        return dropLate(greeting.attempt, after: terms.delay, at: now)
    }

    private mutating func dropLate(_ attempt: Int, after time: Duration, at now: Instant) -> [Effect] {
        attempts[attempt].map { late.append($0.endpoint) }
        let failure = ConnectionFailure(.passing, "no answer within \(time.shortText)")
        return [.drop(attempt: attempt)] + failed(attempt, failure, at: now)
    }

    private mutating func note(_ failure: ConnectionFailure) -> Effect {
        failures.append(failure)
        return .attemptFailed(failure)
    }

    private func overdueAttempts(at now: Instant) -> [Int] {
        attempts.keys.sorted().filter { number in
            if case .opening(let until)? = attempts[number]?.stage { until <= now } else { false }
        }
    }

    /// Addresses of both versions of IP in turn, beginning with the one that comes first.
    private static func interleaved(_ endpoints: [Endpoint]) -> [Endpoint] {
        guard let first = endpoints.first?.isVersion6 else { return [] }
        let preferred = endpoints.filter { $0.isVersion6 == first }
        let others = endpoints.filter { $0.isVersion6 != first }
        return (0..<max(preferred.count, others.count)).flatMap { index in
            [preferred, others].compactMap { index < $0.count ? $0[index] : nil }
        }
    }
}
