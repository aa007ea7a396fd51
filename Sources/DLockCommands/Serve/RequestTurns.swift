import DistributedLocks
import Synchronization

/// Makes each lock request of `dlock serve` wait for its turn, so that the requests for one name reach the store in the
/// order of the input. A request's turn comes at the latest when the store has answered the one before it, not when
/// that one is released. A "try" is a request with a timeout of zero, which never queues for the lock.
///
/// ``RequestOrder`` decides the order; this type adds the waiting and the timeouts.
final class RequestTurns: Sendable {
    /// The place of a request among those for its name.
    struct Turn: Sendable {
        let id: Int64
        let name: LockName
        /// Opens when the request may be sent; `nil` if it may be sent at once.
        fileprivate let admission: Latch<Void>?
        /// What the store needs to keep the order of a run; `nil` if the request is sent alone.
        fileprivate(set) var inRun: (any RequestTurn)?

        var isImmediate: Bool { admission == nil }
    }

    private struct State {
        var order = RequestOrder()
        var admissions: [Int64: Latch<Void>] = [:]
        /// The requests of runs that were out of turn, and wait for a change.
        var heldBack: [Int64: Latch<Void>] = [:]

        /// The first of those for a name. No later one can go before it.
        mutating func takeHeldBack(for name: LockName) -> Latch<Void>? {
            guard !heldBack.isEmpty else { return nil }
            let first = order.unanswered(for: name).first { heldBack[$0.id] != nil }
            return first.flatMap { heldBack.removeValue(forKey: $0.id) }
        }
    }

    private final class RunTurn: RequestTurn {
        let id: Int64
        let name: LockName
        let turns: RequestTurns

        init(id: Int64, name: LockName, turns: RequestTurns) {
            self.id = id
            self.name = name
            self.turns = turns
        }

        func beginAttempt(on connection: Int) throws(OutOfTurn) {
            let next = try turns.state.withLock { state throws(OutOfTurn) -> Latch<Void>? in
                state.heldBack[id] = nil
                guard case .wait(let isRetry) = state.order.beginAttempt(of: id, for: name, on: connection) else {
                    return state.takeHeldBack(for: name)
                }
                let change = Latch<Void>()
                state.heldBack[id] = change
                throw OutOfTurn(isRetry: isRetry, change: change)
            }
            next?.open(())
        }

        func link(_ owner: OwnerID) -> OwnerID? {
            turns.state.withLock { $0.order.link(id, for: name, as: owner) }
        }

        func attemptFailed() {
            turns.state.withLock { $0.order.attemptFailed(of: id, for: name) }
        }
    }

    /// How long after its timeout a request waits for an answer that is under way. The stores allow as much.
    private static let grace = Duration.milliseconds(500)

    private let service: LockService
    private let state = Mutex(State())

    init(_ service: LockService) {
        self.service = service
    }

    var isEmpty: Bool { state.withLock { $0.order.isEmpty && $0.admissions.isEmpty && $0.heldBack.isEmpty } }

    /// Gives a request its turn. Call it in the order of the input lines. A request for several locks, or for resources
    /// of a pool, is not ordered and gets `nil`.
    func add(_ id: Int64, _ request: Request) -> Turn? {
        guard request.isForOneLock else { return nil }
        var entry = RequestOrder.Entry(id: id, tryMode: request.timeout == .zero ? request.lockMode : nil)
        if entry.tryMode == nil, !request.goesNext, request.sequence.number == nil {
            entry.joinsRun = service.facets?.sendsRuns(of: request.lockMode) ?? false
        }
        return add(entry, for: request.name)
    }

    /// Gives a job its turn, which it must ``pass(_:)`` on. Whatever its timeout, a job waits for releases as a try does:
    /// a withdrawn job may still have to take back its mark, and the next one would take that mark for a run.
    func addJob(_ id: Int64, for name: LockName) -> Turn {
        add(RequestOrder.Entry(id: id, tryMode: .exclusive), for: name)
    }

    /// The turn of a campaign, which has no place in the order. It only lets later tries wait for the term's release.
    func addCampaign(_ id: Int64, for name: LockName) -> Turn {
        Turn(id: id, name: name, admission: nil)
    }

    private func add(_ entry: RequestOrder.Entry, for name: LockName) -> Turn {
        state.withLock { state in
            let admission = state.order.add(entry, for: name)
            var turn = Turn(id: entry.id, name: name, admission: admission == .later ? Latch() : nil)
            if let latch = turn.admission { state.admissions[entry.id] = latch }
            if entry.joinsRun, admission != .alone { turn.inRun = RunTurn(id: entry.id, name: name, turns: self) }
            return turn
        }
    }

    /// Lets the next request go without an answer to this one, since a job can wait long before it asks for its lock.
    func pass(_ turn: Turn) {
        admit(turn.name) { $0.order.passed(turn.id, for: turn.name) }
    }

    /// The client has asked to release the lock. Later tries wait until that is done, or they would find it busy.
    func release(_ turn: Turn) {
        state.withLock { $0.order.release(turn.id, of: turn.name) }
    }

    /// The store has queued or granted the request.
    func answered(_ turn: Turn) {
        admit(turn.name) { $0.order.answered(turn.id, for: turn.name, at: service.clock.now) }
    }

    /// The store has refused a try, since the lock is busy.
    func refused(_ turn: Turn) {
        admit(turn.name) { $0.order.refused(turn.id, for: turn.name, at: service.clock.now) }
    }

    /// The request has ended, in any state. Call it for every turn.
    func ended(_ turn: Turn) {
        admit(turn.name) { state in
            state.admissions[turn.id] = nil
            state.heldBack[turn.id] = nil
            return state.order.ended(turn.id, for: turn.name)
        }
    }

    /// Waits until the request may be sent.
    ///
    /// - Returns: What is left of the timeout.
    /// - Throws: `timedOut`; `unreachable` if the store answers no earlier request either; the errors of connecting;
    ///   `CancellationError`.
    func wait(for turn: Turn, timeout: Duration?, since start: LeaseClock.Instant) async throws -> Duration? {
        guard let admission = turn.admission else { return timeout }
        try await awaitConnection(for: turn.name, service.waitLimit(timeout: timeout))
        guard let timeout else {
            try await admission.value()
            return nil
        }
        guard timeout > .zero else {
            try await waitWhileAnswered(for: admission, turn.name)
            return .zero
        }
        let deadline = start.advanced(by: timeout)
        try await wait(for: admission, turn, since: start, until: deadline)
        // A timeout of zero would turn the request into a try, which does not queue.
        return max(service.clock.now.duration(to: deadline), .microseconds(1))
    }

    /// Connects before the turn comes, so that an outage fails each request at its own limit, and with the true cause.
    private func awaitConnection(for name: LockName, _ limit: WaitLimit) async throws {
        do {
            try await service.outages.awaitConnection(for: name, limit)
        } catch {
            throw service.explainingShortWait(error, limit)
        }
    }

    /// Waits for the turn until `deadline`. If the store has answered an earlier request since `start`, it works, and
    /// missing the deadline is a timeout. Otherwise it gets ``grace`` more, and then counts as unreachable.
    private func wait(
        for admission: Latch<Void>,
        _ turn: Turn,
        since start: LeaseClock.Instant,
        until deadline: LeaseClock.Instant
    ) async throws {
        for limit in [deadline, deadline.advanced(by: Self.grace)] {
            if try await opens(admission, before: limit) { return }
            guard let answer = lastAnswer(for: turn.name), answer >= start else { continue }
            let ahead = state.withLock { $0.order.count(aheadOf: turn.id, for: turn.name) }
            throw LockError.timedOut(turn.name, after: start.duration(to: service.clock.now), Contention(ahead: ahead))
        }
        throw unanswered(turn.name)
    }

    /// Waits for the turn of a try, which has no timeout of its own. The wait lasts as long as the store answers each
    /// earlier request within its request timeout.
    private func waitWhileAnswered(for admission: Latch<Void>, _ name: LockName) async throws {
        var progress = service.clock.now
        while true {
            let limit = progress.advanced(by: service.outages.requestTimeout)
            if try await opens(admission, before: limit) { return }
            guard let answer = lastAnswer(for: name), answer > progress else { throw unanswered(name) }
            progress = answer
        }
    }

    private func opens(_ admission: Latch<Void>, before limit: LeaseClock.Instant) async throws -> Bool {
        await admission.wait(until: limit, on: service.clock)
        try Task.checkCancellation()
        return admission.current != nil
    }

    private func lastAnswer(for name: LockName) -> LeaseClock.Instant? {
        state.withLock { $0.order.lastAnswer(for: name) }
    }

    private func unanswered(_ name: LockName) -> LockError {
        .unreachable(store: service.storeLabel, reason: "no answer in time to an earlier request for \"\(name)\"")
    }

    /// Applies a change to the requests for a name. Wakes the first that is held back, and those whose ids it returns.
    private func admit(_ name: LockName, after change: (inout State) -> [Int64]) {
        let (heldBack, admissions) = state.withLock { state in
            let admissions = change(&state).compactMap { state.admissions.removeValue(forKey: $0) }
            return (state.takeHeldBack(for: name), admissions)
        }
        heldBack?.open(())
        for admission in admissions { admission.open(()) }
    }
}
