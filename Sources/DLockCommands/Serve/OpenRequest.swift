import DistributedLocks
import Synchronization

/// A request of `dlock serve`, from its line to its event `ended`. It has a task while it waits, and a hold once its
/// locks are granted. The owner's `release` can come in any phase, and exactly one party must then end the hold.
final class OpenRequest: Sendable {
    enum Phase {
        case starting
        case waiting(Task<Void, any Error>)
        case holding(ServedHold)
        /// For a run-once job, the outcome says how its work went.
        case released(RunOutcome?)
    }

    let id: Int64
    /// The first lock of an `acquire`, or that of a job.
    let name: LockName?
    let turn: RequestTurns.Turn?
    private let phase = Mutex(Phase.starting)

    init(id: Int64, name: LockName?, turn: RequestTurns.Turn?) {
        self.id = id
        self.name = name
        self.turn = turn
    }

    var hold: ServedHold? {
        guard case .holding(let hold) = phase.withLock({ $0 }) else { return nil }
        return hold
    }

    var outcome: RunOutcome? {
        guard case .released(let outcome) = phase.withLock({ $0 }) else { return nil }
        return outcome
    }

    /// The task may have got its locks before this call.
    func started(_ task: Task<Void, any Error>) {
        phase.withLock { phase in
            if case .starting = phase { phase = .waiting(task) }
        }
    }

    /// Returns `false` if the request has been released, so that the caller has to end the hold.
    func keep(_ hold: ServedHold) -> Bool {
        phase.withLock { phase in
            if case .released = phase { return false }
            phase = .holding(hold)
            return true
        }
    }

    /// Returns the former phase, whose task or hold the caller has to end. Only the first call counts.
    func release(_ outcome: RunOutcome?) -> Phase? {
        phase.withLock { phase in
            if case .released = phase { return nil }
            return exchange(&phase, with: .released(outcome))
        }
    }
}
