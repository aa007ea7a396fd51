import DistributedLocks
import NIOCore

@testable import NetworkSupport

/// A plan, its time, and short ways to say what happens. Pauses are as long as they can be.
struct PlanScript {
    /// Draws the same number for ever.
    private struct Constant: RandomNumberGenerator, Sendable {
        let value: UInt64
        mutating func next() -> UInt64 { value }
    }

    var plan: ConnectionPlan
    /// In milliseconds.
    var now = 0
    let names: [ServerName]

    /// A plan for the hosts with these names, which rests.
    init(_ hosts: String..., greetsOneByOne: Bool = false) {
        names = hosts.map { .host(HostAddress(host: $0, port: 1)) }
        let terms = ConnectionTerms(timeout: .seconds(2), greetsOneByOne: greetsOneByOne)
        plan = ConnectionPlan(names: names, terms: terms, random: RandomSource(Constant(value: .max)))
    }

    /// A plan that has found these addresses for its one host `a`, and opens a connection to the first.
    static func opening(_ addresses: String..., greetsOneByOne: Bool = false) -> PlanScript {
        var script = PlanScript("a", greetsOneByOne: greetsOneByOne)
        _ = script.start()
        let found = addresses.map { endpoint("a", $0) }
        _ = script.plan.resolved(script.names[0], in: 1, .success(found), at: script.instant)
        return script
    }

    private var instant: LeaseClock.Instant { LeaseClock.Instant(offset: .milliseconds(now)) }

    static func endpoint(_ host: String, _ address: String) -> Endpoint {
        let name = ServerName.host(HostAddress(host: host, port: 1))
        return Endpoint(name: name, address: try? SocketAddress(ipAddress: address, port: 1))
    }

    /// The effects in short form.
    private func words(_ effects: [ConnectionPlan.Effect]) -> [String] {
        effects.compactMap { effect in
            switch effect {
            case .resolve(let name, _): "resolve \(name)"
            case .open(let attempt, let endpoint): "open \(attempt) \(endpoint.address?.ipAddress ?? "?")"
            case .greet(let attempt): "greet \(attempt)"
            case .drop(let attempt): "drop \(attempt)"
            case .attemptFailed: nil
            case .roundFailed(let failure, let isHopeless):
                """
                \(isHopeless ? "hopeless" : failure.kind == .denied ? "denied" : "round failed"): \
                \(failure.address ?? "nowhere"): \(failure.reason)
                """
            }
        }
    }

    mutating func start() -> [String] { words(plan.start(at: instant)) }

    /// A name of the present round is looked up.
    mutating func resolve(_ host: String, round: Int = 1, _ addresses: String...) -> [String] {
        let found = addresses.map { Self.endpoint(host, $0) }
        return words(
            plan.resolved(.host(HostAddress(host: host, port: 1)), in: round, .success(found), at: instant)
        )
    }

    mutating func cannotResolve(_ host: String, round: Int = 1, _ failure: ConnectionFailure) -> [String] {
        words(plan.resolved(.host(HostAddress(host: host, port: 1)), in: round, .failure(failure), at: instant))
    }

    mutating func open(_ attempt: Int) -> [String] { words(plan.opened(attempt, at: instant)) }

    mutating func greet(_ attempt: Int) -> [String] { words(plan.greeted(attempt, at: instant)) }

    mutating func resumeGreeting(_ attempt: Int) { plan.greetingResumed(attempt, at: instant) }

    mutating func fail(
        _ attempt: Int,
        _ kind: ConnectionFailure.Kind = .passing,
        _ reason: String = "gone",
        isFull: Bool = false
    )
        -> [String]
    {
        var failure = ConnectionFailure(kind, reason)
        failure.isFull = isFull
        return words(plan.failed(attempt, failure, at: instant))
    }

    /// The connection opens, and leads to a replica.
    mutating func findReplica(_ attempt: Int) -> [String] {
        _ = open(attempt)
        var failure = ConnectionFailure(.passing, "replica")
        failure.mayLeadElsewhere = true
        return words(plan.failed(attempt, failure, at: instant))
    }

    mutating func again(_ attempt: Int) -> [String] { words(plan.again(attempt, at: instant)) }

    mutating func hurry() -> [String] { words(plan.hurry(at: instant)) }

    mutating func stop() -> [String] { words(plan.stop()) }

    /// Time passes until the plan wants something.
    mutating func wake() -> [String] {
        if let wake = nextWake { now = max(now, wake) }
        return words(plan.clockReached(instant))
    }

    mutating func wait(_ milliseconds: Int) -> [String] {
        now += milliseconds
        return words(plan.clockReached(instant))
    }

    /// In milliseconds, rounded up.
    var nextWake: Int? {
        plan.nextWake.map { wake in
            Int((LeaseClock.Instant(offset: .zero).duration(to: wake) / .microseconds(1) / 1_000).rounded(.up))
        }
    }
}
