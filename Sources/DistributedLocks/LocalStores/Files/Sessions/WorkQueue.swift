import Synchronization

/// The work that tasks leave to the session's thread: arrivals and departures of waiters at names that this process
/// uses already. Many of them share one critical section, and none runs on the threads of the callers.
final class WorkQueue: Sendable {
    /// A request on its way into the queue.
    struct Arrival: Sendable {
        let request: LockRequest
        let isRetry: Bool
        /// The slot in which its task waits.
        let slot: WaitSlot<HeldClaim>
        /// Gets the contention once the request is in the queue, and `nil` if it never is; `nil` if no task waits for
        /// that.
        let queued: Latch<Contention?>?

        /// Delivers the answer to the waiting task.
        func finish(_ answer: Result<RequestAnswer, LockError>) {
            switch answer {
            case .success(.granted(let held)): end(.granted(held))
            case .success(.waiting(_, let contention)): queued?.open(contention ?? Contention())
            case .success(.refused(let contention)): end(.outOfTime(contention))
            case .failure(let error): end(.failed(error))
            }
        }

        /// Ends the wait.
        func end(_ outcome: WaitOutcome<HeldClaim>) {
            slot.open(outcome)
            queued?.open(nil)
        }
    }

    /// A claim on its way out of the queue.
    struct Departure: Sendable {
        let claim: LockClaim
        /// Gets the outcome; `nil` for an expired claim, whose waiter gets it instead.
        let answer: Latch<Result<ClaimRemoval, LockError>>?
        /// The time of the last progress.
        var since: ContinuousClock.Instant
    }

    /// The work for one name; arrivals first.
    struct Batch: Sendable {
        var arrivals: [Arrival] = []
        var departures: [Departure] = []

        var isEmpty: Bool { count == 0 }

        var count: Int { arrivals.count + departures.count }
    }

    private struct State {
        var batches: [LockName: Batch] = [:]
        /// The names that the thread is busy with.
        var current: Set<LockName> = []
        var isClosed = false
    }

    private let state = Mutex(State())

    /// The answer to new work.
    enum Acceptance {
        /// The session is closed; the work will not be done.
        case refused
        /// It is the first work, so that the thread has to be woken.
        case first
        /// The thread has been woken already for earlier work.
        case joined
    }

    /// Adds an arrival.
    func add(_ arrival: Arrival) -> Acceptance {
        add(at: arrival.request.claim.name) { $0.arrivals.append(arrival) }
    }

    /// Adds a departure.
    func add(_ departure: Departure) -> Acceptance {
        add(at: departure.claim.name) { $0.departures.append(departure) }
    }

    private func add(at name: LockName, _ body: (inout Batch) -> Void) -> Acceptance {
        state.withLock { state in
            guard !state.isClosed else { return .refused }
            let isFirst = state.batches.isEmpty
            body(&state.batches[name, default: Batch()])
            return isFirst ? .first : .joined
        }
    }

    /// Whether there is work for `name`, or the thread is busy with it.
    func isBusy(with name: LockName) -> Bool {
        state.withLock { $0.batches[name] != nil || $0.current.contains(name) }
    }

    /// Whether no work is left.
    var isEmpty: Bool { state.withLock { $0.batches.isEmpty } }

    /// Takes all work. Its names count as busy until ``finish(_:)``.
    func take() -> [LockName: Batch] {
        state.withLock { state in
            defer { state.batches = [:] }
            state.current = Set(state.batches.keys)
            return state.batches
        }
    }

    /// Puts unfinished work back.
    func finish(_ rest: [LockName: Batch]) {
        state.withLock { state in
            state.current = []
            for (name, batch) in rest {
                var whole = batch
                if let later = state.batches[name] {
                    whole.arrivals += later.arrivals
                    whole.departures += later.departures
                }
                state.batches[name] = whole
            }
        }
    }

    /// Refuses further work.
    ///
    /// - Returns: The work that has not been done.
    func close() -> [Batch] {
        state.withLock { state in
            state.isClosed = true
            defer { state.batches = [:] }
            return Array(state.batches.values)
        }
    }
}
