import DistributedLocks
import Synchronization

/// The environment of one check: several clients of one store, names of its own, and a list of the requests to clean
/// up.
final class Scene: Sendable {
    let fixture: StoreFixture
    let journal: Journal
    let clients: [any LockStore]
    /// The prefix of the names of this check.
    let prefix: String
    /// The name that most checks are about.
    let name: LockName
    /// How many attempts before this one had no result.
    private let retries: Int
    private let attempts = Mutex<[PendingAcquire]>([])
    /// The clients that the check has closed itself.
    private let closed = Mutex<Set<Int>>([])

    init(_ fixture: StoreFixture, journal: Journal) async throws {
        self.fixture = fixture
        self.journal = journal
        retries = 0
        var clients: [any LockStore] = []
        for _ in 0..<max(1, fixture.clientCount) { clients.append(try await fixture.makeClient()) }
        self.clients = clients
        prefix = Self.freshPrefix()
        name = try LockName(prefix)
    }

    /// The same clients again, with fresh names. Clients that the check has closed are made anew.
    init(after scene: Scene) async throws {
        fixture = scene.fixture
        journal = scene.journal
        retries = scene.retries + 1
        var clients = scene.clients
        for number in scene.closed.withLock({ $0 }) { clients[number] = try await fixture.makeClient() }
        self.clients = clients
        prefix = Self.freshPrefix()
        name = try LockName(prefix)
    }

    /// No prefix extends another one: a closed client of an earlier try may have left claims on any of its names.
    private static func freshPrefix() -> String { "conformance-\(OwnerID(from: .system))" }

    /// Whether the check cannot begin again.
    var isLastTry: Bool { retries == ConformanceCheck.tries - 1 }

    var capabilities: StoreCapabilities { clients[0].capabilities }
    var clock: LeaseClock { clients[0].clock }

    /// A lease that outlasts the check.
    var longTTL: Duration { fit(fixture.limit * 4) }

    /// A lease that the check can wait for.
    var shortTTL: Duration { fit(scaled(fixture.shortTTL)) }

    /// A short time within which the check has to act. It doubles with each retry.
    func scaled(_ time: Duration) -> Duration { time * (1 << retries) }

    private func fit(_ ttl: Duration) -> Duration {
        guard let range = capabilities.ttlRange else { return ttl }
        return min(max(ttl, range.lowerBound), range.upperBound)
    }

    /// All requests that the check has sent itself.
    var begun: [PendingAcquire] { attempts.withLock { $0 } }

    /// A service for each client.
    var services: [LockService] { clients.map { LockService($0) } }

    /// Clients in turn: 0, 1, 2, 0, 1, …
    func client(_ number: Int) -> any LockStore { clients[number % clients.count] }

    /// Closes a client as a part of the check.
    func close(_ number: Int) async {
        journal.step = "a store can be closed"
        closed.withLock { _ = $0.insert(number) }
        await clients[number].close()
    }

    /// A name of this check.
    func name(_ suffix: String) throws -> LockName {
        try LockName(prefix + suffix)
    }

    /// Lets the store's time pass.
    func advance(by duration: Duration) async throws {
        if let pass = fixture.pass {
            try await pass(duration)
        } else {
            try await clock.sleep(for: duration)
        }
    }

    /// Lets the store's time pass until `instant`, and then for the slack of the fixture.
    func advance(past instant: LeaseClock.Instant) async throws {
        try await advance(by: max(.zero, clock.now.duration(to: instant)) + fixture.slack)
    }

    /// Waits for the observation time, for an event that must not happen.
    func observe() async throws {
        for _ in 0..<20 { await Task.yield() }
        try await fixture.limitClock.sleep(for: fixture.observation)
    }

    /// Waits until `condition` is true; the limit of the check is the only bound.
    func eventually(_ promise: String, _ condition: () async throws -> Bool) async throws {
        journal.step = promise
        var tries = 0
        while try await !condition() {
            try Task.checkCancellation()
            tries += 1
            if tries < 50 {
                await Task.yield()
            } else {
                try await fixture.limitClock.sleep(for: .milliseconds(1))
            }
        }
    }

    /// Fails the check unless `condition` is true.
    func expect(_ condition: Bool, _ promise: String, seen: @autoclosure () -> String) throws {
        guard condition else { throw failure(promise, seen: seen()) }
    }

    /// Fails the check unless `value` is the wanted one.
    func expect<Value: Equatable>(_ value: Value, is wanted: Value, _ promise: String) throws {
        try expect(value == wanted, promise, seen: "\(value)")
    }

    /// The error for a promise that the store has broken.
    func failure(_ promise: String, seen: String) -> ConformanceFailure {
        journal.failure(promised: promise, seen: seen)
    }

    func remember(_ attempt: PendingAcquire) {
        attempts.withLock { $0.append(attempt) }
    }

    /// Runs `body`, which is valid only before `instant`. If it fails after `instant`, the check begins again.
    func before<Result>(_ instant: LeaseClock.Instant, _ body: () async throws -> Result) async throws -> Result {
        do {
            return try await body()
        } catch let skip as Skip {
            throw skip
        } catch {
            throw instant <= clock.now ? TooSlow(cause: error) : error
        }
    }

    /// A request with a short wait limit rightly throws if its client could not connect in that time, or the answer was
    /// late: `timedOut` if the server has answered other requests meanwhile, and `unreachable` if not. The check begins
    /// again then; the last try counts as it is.
    func repeatIfUnanswered(_ result: Result<some Any, any Error>) throws {
        guard !isLastTry, case .failure(let error) = result else { return }
        switch error {
        case LockError.unreachable, LockError.timedOut: throw TooSlow(cause: error)
        default: return
        }
    }

    /// ``before(_:_:)`` the end of a lease of ``shortTTL`` that is asked for now.
    func withinLease<Result>(_ body: () async throws -> Result) async throws -> Result {
        try await before(LeaseTerm(ttl: shortTTL).deadline(confirmedBySending: clock.now), body)
    }

    /// Releases the claims of the check, and closes its clients.
    func cleanUp() async {
        await clearAway()
        for client in clients { await client.close() }
    }

    /// Releases the claims of the check; errors of the store are ignored.
    func clearAway() async {
        journal.step = "the claims that a check has left can be removed"
        try? await fixture.network?.deliver()
        let attempts = begun
        for attempt in attempts { attempt.cancel() }
        for attempt in attempts { _ = try? await attempt.client.release(attempt.claim) }
        for attempt in attempts { _ = await attempt.end() }
    }
}
