public import DistributedLocks
import Synchronization

/// Records everything that users of locks saw, and checks each event with a ``HistoryChecker``.
///
/// ```swift
/// let history = LockHistory(clock: service.clock)
/// let id = history.ask(process: "a", name: "job", mode: .exclusive, .unlimited)
/// let lease = try await lock.acquire()
/// history.grant(id, lease)
/// …
/// history.release(id)
/// await lease.release()
/// history.record(.released(id))
/// history.finish()
/// ```
///
/// It may be used from any task.
public final class LockHistory: Sendable {
    private struct State {
        var checker: HistoryChecker
        var events: [LockEvent] = []
        var nextRequest = 1
        /// The leases whose states the history checks itself.
        var leases: [LockEvent.RequestID: Lease] = [:]
    }

    private let clock: LeaseClock
    private let start: LeaseClock.Instant
    private let keepsEvents: Bool
    private let state: Mutex<State>

    /// Begins a history.
    ///
    /// - Parameters:
    ///   - promises: The promises to check.
    ///   - clock: The clock of the events' times.
    ///   - keepsEvents: Whether the events are kept for ``timeline``. Without them the memory of a history does not
    ///     grow.
    public init(_ promises: LockPromises = LockPromises(), clock: LeaseClock = .continuous, keepsEvents: Bool = true) {
        self.clock = clock
        self.keepsEvents = keepsEvents
        start = clock.now
        state = Mutex(State(checker: HistoryChecker(promises)))
    }

    /// Records that a user is about to request a lock.
    ///
    /// - Parameters:
    ///   - process: The process of the user.
    ///   - name: The name of the lock.
    ///   - mode: How the user wants to hold it.
    ///   - wait: For how long the user is willing to wait.
    /// - Returns: The number of the request.
    public func ask(
        process: String,
        name: String,
        mode: LockMode = .exclusive,
        _ wait: LockEvent.Wait = .unlimited
    ) -> LockEvent.RequestID {
        state.withLock { state in
            let id = state.nextRequest
            state.nextRequest += 1
            take(.asked(id, process: process, name: name, mode: mode, wait), &state)
            return id
        }
    }

    /// Records an event.
    public func record(_ kind: LockEvent.Kind) {
        state.withLock { take(kind, &$0) }
    }

    /// Records that a user has a lease, and checks the lease from now on: it counts as lost as soon as its state says
    /// so, even if its user has not checked.
    ///
    /// A lease that has ended when it arrives counts as denied.
    ///
    /// - Parameters:
    ///   - id: The number of the request.
    ///   - lease: The lease of the user.
    /// - Returns: Whether the lease was valid.
    @discardableResult
    public func grant(_ id: LockEvent.RequestID, _ lease: Lease) -> Bool {
        state.withLock { state in
            lookForLosses(&state)
            guard lease.state.isValid else {
                take(.denied(id, reason: "the lease had ended when it arrived: \(lease.state)"), &state)
                return false
            }
            take(.granted(id, lease.fencingToken), &state)
            state.leases[id] = lease
            return true
        }
    }

    /// Records that a user is about to release the lease of ``grant(_:_:)``.
    ///
    /// - Parameter id: The number of the request.
    public func release(_ id: LockEvent.RequestID) {
        state.withLock { state in
            // The loss of a lease may have been recorded before.
            guard state.leases.removeValue(forKey: id) != nil else { return }
            take(.releasing(id), &state)
        }
    }

    /// Records that a reader has become the writer, if its lease is still valid.
    ///
    /// - Parameters:
    ///   - id: The number of the request.
    ///   - lease: The lease of the user, after `tryUpgrade()`.
    public func upgrade(_ id: LockEvent.RequestID, _ lease: Lease) {
        state.withLock { state in
            lookForLosses(&state)
            if state.leases[id] != nil { take(.upgraded(id, lease.fencingToken), &state) }
        }
    }

    /// Ends the history: requests without an answer are violations now.
    public func finish() {
        state.withLock { state in
            lookForLosses(&state)
            state.checker.finish(at: elapsed)
        }
    }

    /// The broken promises.
    public var violations: [LockViolation] { state.withLock { $0.checker.violations } }

    /// How many requests were granted.
    public var grants: Int { state.withLock { $0.checker.grants } }

    /// The largest token of a name that was seen; `nil` if the name was never granted.
    public func lastToken(of name: String) -> FencingToken? { state.withLock { $0.checker.lastToken(of: name) } }

    /// The events so far; none if they are not kept.
    public var events: [LockEvent] { state.withLock { $0.events } }

    /// The events and violations, a line for each, in the order of time.
    public var timeline: String {
        let (events, violations) = state.withLock { ($0.events, $0.checker.violations) }
        return events.map(\.description).joined(separator: "\n")
            + violations.map { "\nVIOLATION at \($0.time / .microseconds(1) / 1_000) ms  \($0)" }.joined()
    }

    private var elapsed: Duration { start.duration(to: clock.now) }

    private func take(_ kind: LockEvent.Kind, _ state: inout State) {
        let event = LockEvent(kind, at: elapsed)
        if keepsEvents { state.events.append(event) }
        state.checker.take(event)
    }

    private func lookForLosses(_ state: inout State) {
        for (id, lease) in state.leases.sorted(by: { $0.key < $1.key }) {
            guard let reason = lease.state.lossReason else { continue }
            state.leases[id] = nil
            take(.lost(id, reason: "\(reason)"), &state)
        }
    }
}
