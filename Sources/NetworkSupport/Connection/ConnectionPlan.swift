import DistributedLocks

/// Decides which address to connect to next, and when: a value without I/O. Each event returns the effects to carry
/// out.
///
/// ```
///             start                 an attempt is greeted
///   resting ─────────▶ connecting ───────────────────────▶ connected
///                       ▲      │ every address has failed       │ the connection has ended
///                       │      ▼                                │
///                       └── pausing ◀───────────────────────────┘
/// ```
///
/// Each round looks all names up anew and tries all addresses, see ``ConnectionRace``. After a round that failed, and
/// after a connection has ended, comes a pause with full jitter. The pauses become short again only once a connection
/// has served, or has lasted for some seconds: a server that greets and hangs up must not be asked without end.
/// Addresses that have failed are tried last, those that failed most recently last of all.
struct ConnectionPlan: Sendable {
    typealias Instant = LeaseClock.Instant

    /// An effect to carry out.
    enum Effect: Hashable, Sendable {
        /// Look a name up, and call ``resolved(_:in:_:at:)``.
        case resolve(ServerName, round: Int)
        /// Open a connection, and call ``opened(_:at:)`` or ``failed(_:_:at:)``.
        case open(attempt: Int, Endpoint)
        /// Speak to the server, and call ``greeted(_:at:)`` or ``failed(_:_:at:)``.
        case greet(attempt: Int)
        /// Close an unneeded connection, or stop opening it.
        case drop(attempt: Int)
        /// An attempt has failed; for the log.
        case attemptFailed(ConnectionFailure)
        /// Every address has failed. `isHopeless`: waiting does not resolve that, unless the client has been connected
        /// before.
        case roundFailed(ConnectionFailure, isHopeless: Bool)
    }

    private enum Phase: Sendable {
        case resting
        case pausing(until: Instant)
        case connecting(ConnectionRace)
        case connected(Connected)
        case stopped
    }

    private struct Connected: Sendable {
        let attempt: Int
        let endpoint: Endpoint
        let since: Instant
    }

    /// How long a connection without requests has to last to be a success.
    private static let provenLife = Duration.seconds(5)

    /// How often the first round retries addresses that may lead elsewhere. A balancer that chooses at random among
    /// three servers then finds the right one 999 times of 1,000.
    private static let retries = 16

    private let names: [ServerName]
    private let terms: ConnectionTerms
    /// The longest pause between rounds.
    var longestPause: Duration?
    private var phase = Phase.resting
    private var backoff: Backoff
    /// Whether the next round begins without a pause.
    private var isHurried = false
    /// Whether a round has failed since the last connection.
    private var hasRoundFailed = false
    private var round = 0
    private var lastAttempt = 0
    /// When each address failed last, in the order of failures.
    private var failures: [Endpoint: Int] = [:]
    private var failureCount = 0
    /// What the next round begins with.
    private var slowRetry = SlowServerRetry()

    /// Makes a plan that rests. The names are tried in their order.
    init(names: [ServerName], terms: ConnectionTerms, random: RandomSource) {
        self.names = names
        self.terms = terms
        backoff = Backoff(random: random)
    }

    /// When ``clockReached(_:)`` has to be called; `nil` if never.
    var nextWake: Instant? {
        switch phase {
        case .resting, .connected, .stopped: nil
        case .pausing(let until): until
        case .connecting(let race): race.nextWake
        }
    }

    /// The client wants a connection.
    mutating func start(at now: Instant) -> [Effect] {
        guard case .resting = phase else { return [] }
        return beginRound(at: now)
    }

    /// The client needs its connection no longer, until the next ``start(at:)``.
    mutating func rest() -> [Effect] {
        guard case .connected(let connected) = phase else { return [] }
        phase = .resting
        return [.drop(attempt: connected.attempt)]
    }

    /// The client needs no connection from now on.
    mutating func stop() -> [Effect] {
        defer { phase = .stopped }
        switch phase {
        case .resting, .pausing, .stopped: return []
        case .connecting(let race): return race.attempts.keys.sorted().map { .drop(attempt: $0) }
        case .connected(let connected): return [.drop(attempt: connected.attempt)]
        }
    }

    /// A name has been looked up.
    mutating func resolved(
        _ name: ServerName,
        in round: Int,
        _ result: Result<[Endpoint], ConnectionFailure>,
        at now: Instant
    ) -> [Effect] {
        guard round == self.round else { return [] }
        return race(at: now) { $0.resolved(name, result) }
    }

    /// A connection is open.
    mutating func opened(_ attempt: Int, at now: Instant) -> [Effect] {
        guard case .connecting(let race) = phase, race.attempts[attempt] != nil else {
            return [.drop(attempt: attempt)]
        }
        return self.race(at: now) { $0.opened(attempt, at: now) }
    }

    /// The server has said something before it has accepted us: it does not have to give way to another one.
    mutating func heard(_ attempt: Int) {
        guard case .connecting(var race) = phase else { return }
        race.heard(attempt)
        phase = .connecting(race)
    }

    /// The greeting was delayed, and begins now: the server gives way to another one if it stays silent.
    mutating func greetingResumed(_ attempt: Int, at now: Instant) {
        guard case .connecting(var race) = phase else { return }
        race.greetingResumed(attempt, at: now)
        phase = .connecting(race)
    }

    /// The server has accepted the client: the connection counts, and all others are dropped.
    mutating func greeted(_ attempt: Int, at now: Instant) -> [Effect] {
        guard case .connecting(let race) = phase, let winner = race.attempts[attempt] else { return [] }
        let losers = race.attempts.keys.sorted().filter { $0 != attempt }
        // An attempt that began earlier and had no success counts as a failure: it has cost time.
        for loser in losers where loser < attempt { race.attempts[loser].map { note($0.endpoint) } }
        failures[winner.endpoint] = nil
        hasRoundFailed = false
        slowRetry = SlowServerRetry()
        phase = .connected(Connected(attempt: attempt, endpoint: winner.endpoint, since: now))
        return losers.map { .drop(attempt: $0) }
    }

    /// A request has been answered: pauses are short again.
    mutating func served() {
        backoff.reset()
    }

    /// An attempt has failed, or the connection has ended.
    mutating func failed(_ attempt: Int, _ failure: ConnectionFailure, at now: Instant) -> [Effect] {
        switch phase {
        case .connecting(let race):
            guard let endpoint = race.attempts[attempt]?.endpoint else { return [] }
            // In the last place, a frozen server would cost a timeout in each round.
            if !race.slowRetry.hasStarted(endpoint) { note(endpoint) }
            return self.race(at: now) { $0.failed(attempt, failure, at: now) }
        case .connected(let connected) where connected.attempt == attempt:
            note(connected.endpoint)
            if connected.since.advanced(by: Self.provenLife) <= now { backoff.reset() }
            phase = .pausing(until: now.advanced(by: pause()))
            return []
        default: return []
        }
    }

    /// The server has to be greeted anew on another connection, at once.
    mutating func again(_ attempt: Int, at now: Instant) -> [Effect] {
        switch phase {
        case .connecting: return race(at: now) { $0.again(attempt) }
        case .connected(let connected) where connected.attempt == attempt:
            round += 1
            phase = .connecting(ConnectionRace(again: connected.endpoint, terms: terms, at: now))
            return race(at: now) { _ in [] }
        default: return []
        }
    }

    /// The names stand for other servers now, so the present pause or the next one is left out.
    mutating func hurry(at now: Instant) -> [Effect] {
        if case .pausing = phase { return beginRound(at: now) }
        isHurried = true
        return []
    }

    /// Moves the end of the present pause.
    mutating func pause(until end: Instant) {
        if case .pausing = phase { phase = .pausing(until: end) }
    }

    /// Time has passed.
    mutating func clockReached(_ now: Instant) -> [Effect] {
        switch phase {
        case .resting, .connected, .stopped: return []
        case .pausing(let until): return until <= now ? beginRound(at: now) : []
        case .connecting: return race(at: now) { $0.clockReached(now) }
        }
    }

    private mutating func beginRound(at now: Instant) -> [Effect] {
        round += 1
        isHurried = false
        let retries = hasRoundFailed ? 0 : Self.retries
        phase = .connecting(ConnectionRace(names: names, terms: terms, retries: retries, slowRetry: slowRetry, at: now))
        return names.map { .resolve($0, round: round) } + race(at: now) { _ in [] }
    }

    /// Passes an event to the race, and starts the attempts that are due.
    private mutating func race(at now: Instant, _ event: (inout ConnectionRace) -> [Effect]) -> [Effect] {
        guard case .connecting(var race) = phase else { return [] }
        var effects = event(&race)
        for endpoint in race.takeLate() { note(endpoint) }
        effects += race.startNext(at: now, failures: failures, &lastAttempt)
        phase = .connecting(race)
        guard let (failure, isHopeless) = race.outcome else { return effects }
        hasRoundFailed = true
        slowRetry = race.slowRetry.forNextRound(timeout: terms.timeout, at: now)
        // Addresses that the names no longer have are forgotten.
        failures = failures.filter { race.endpoints.contains($0.key) }
        phase = .pausing(until: now.advanced(by: pause()))
        return effects + [.roundFailed(failure, isHopeless: isHopeless)]
    }

    private mutating func note(_ endpoint: Endpoint) {
        failureCount += 1
        failures[endpoint] = failureCount
    }

    private mutating func pause() -> Duration {
        guard !isHurried else { return .zero }
        let pause = backoff.next()
        return longestPause.map { min($0, pause) } ?? pause
    }
}
