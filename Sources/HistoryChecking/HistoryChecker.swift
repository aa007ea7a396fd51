public import DistributedLocks

/// Checks the promises of a store on a history, event by event.
///
/// It is a value without I/O. Simulations, schedules on real servers and benchmarks pass it what their users saw, in
/// that order. The order of events of different processes must be true as far as promises depend on it: a user records
/// `releasing` before it releases, and `granted` after it has been granted.
///
/// It checks everything that needs no knowledge of a store: exclusion by mode and permits at every moment, tokens that
/// increase from holder to holder, order among claims that exclude each other, loss before the server forgets the
/// holder, one answer for each request, an end of all waits once faults have ended, the delay that crashed clients
/// cause a waiter, and that nothing remains. It does not search for a linearization, since the fencing tokens show the
/// order of the grants.
public struct HistoryChecker: Sendable {
    /// The promises that are checked.
    public let promises: LockPromises
    /// The broken promises, in the order in which they were seen.
    public internal(set) var violations: [LockViolation] = []
    /// How many requests were granted.
    public internal(set) var grants = 0

    var open: [LockEvent.RequestID: OpenRequest] = [:]
    /// The grants whose users have not finished their releases.
    var held: [LockEvent.RequestID: HeldRequest] = [:]
    var names: [String: NameState] = [:]
    var asked = 0
    var faultsEnded: Duration?

    /// Makes a checker of an empty history.
    public init(_ promises: LockPromises = LockPromises()) {
        self.promises = promises
    }

    /// The requests whose users rely on their locks now.
    public var holders: [LockEvent.RequestID] { held.filter(\.value.isRelied).keys.sorted() }

    /// The largest token of a name that was seen; `nil` if the name was never granted.
    public func lastToken(of name: String) -> FencingToken? { names[name]?.largest }

    /// Takes the next event.
    ///
    /// - Parameter event: The event; not earlier than the events before it.
    public mutating func take(_ event: LockEvent) {
        let time = event.time
        switch event.kind {
        case .asked(let id, let process, let name, let mode, let wait):
            ask(id, OpenRequest(process: process, name: name, mode: mode, wait: wait, time: time), at: time)
        case .queued(let id): queue(id, at: time)
        case .cancelling(let id): open[id]?.queuedAfter = nil
        case .granted(let id, let token): grant(id, token, at: time)
        case .downgrading(let id): held[id]?.mode = .shared
        case .upgraded(let id, let token): upgrade(id, token, at: time)
        case .denied(let id, _): deny(id, at: time)
        case .lost(let id, _), .releasing(let id): end(id, at: time)
        case .released(let id): finish(id, at: time)
        case .revoked(let name, let token): names[name, default: NameState()].revoked.insert(token)
        case .expired(let name, let token): expire(name, token, at: time)
        case .died(let process): end(process, at: time)
        case .orderLost: for id in open.keys { open[id]?.queuedAfter = nil }
        case .faultsEnded: faultsEnded = time
        case .remains(let what): violate(.remains, "\(what) remains", at: time)
        }
    }

    /// Takes out the broken promises, so that a long history with many of them needs no more memory.
    public mutating func takeViolations() -> [LockViolation] {
        defer { violations = [] }
        return violations
    }

    /// Takes all events of a history.
    public mutating func take(_ events: some Sequence<LockEvent>) {
        for event in events { take(event) }
    }

    /// Ends the history: requests without an answer are violations now.
    ///
    /// - Parameter time: The current time, since the history began.
    public mutating func finish(at time: Duration) {
        checkLiveness(at: time)
        for (id, request) in open.sorted(by: { $0.key < $1.key }) {
            violate(.answers, "#\(id) on \(request.name) was never answered", of: [id], at: time)
        }
    }

    /// Checks for waiters that should have been granted their locks by now.
    ///
    /// - Parameter time: The current time, since the history began.
    public mutating func checkLiveness(at time: Duration) {
        for name in Set(open.values.map(\.name)).sorted() { checkVacancy(of: name, at: time) }
        guard let limit = promises.livenessLimit, let ended = faultsEnded else { return }
        for (id, request) in open.sorted(by: { $0.key < $1.key }) where request.wait == .unlimited {
            let start = max(ended, request.time)
            if time - start > limit {
                violate(
                    .liveness,
                    "#\(id) on \(request.name) waits for \(time - start) without faults",
                    of: [id],
                    at: time
                )
            }
        }
    }
}
