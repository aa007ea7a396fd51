public import Synchronization

/// Carries the outcome of one request to the one task that waits for it.
///
/// A reply, a failure, the deadline and a cancellation compete to end the request. The first of them wins
/// ``markDone()``, and then calls ``deliver(_:)``.
///
/// It is inlinable: generic code of another module would look up its types for each request.
@usableFromInline package struct ReplySlot<Outcome: Sendable>: ~Copyable, Sendable {
    @usableFromInline enum State: Sendable {
        case empty
        case awaited(UnsafeContinuation<Outcome, Never>)
        case delivered(Outcome)
    }

    @usableFromInline let done: Atomic<Bool>
    @usableFromInline let state: Mutex<State>

    @inlinable package init() {
        done = Atomic(false)
        state = Mutex(.empty)
    }

    /// Whether the request has ended. Its outcome may not have been delivered yet.
    @inlinable package var isDone: Bool { done.load(ordering: .acquiring) }

    /// Returns whether the caller is the first to end the request.
    @inlinable package func markDone() -> Bool {
        !done.exchange(true, ordering: .acquiringAndReleasing)
    }

    @inlinable package func deliver(_ outcome: Outcome) {
        let task = state.withLock { state -> UnsafeContinuation<Outcome, Never>? in
            if case .awaited(let task) = state { return task }
            state = .delivered(outcome)
            return nil
        }
        task?.resume(returning: outcome)
    }

    /// Resumes `task` as soon as the outcome has been delivered.
    @inlinable package func resumeWhenDelivered(_ task: UnsafeContinuation<Outcome, Never>) {
        let outcome = state.withLock { state -> Outcome? in
            if case .delivered(let outcome) = state { return outcome }
            state = .awaited(task)
            return nil
        }
        if let outcome { task.resume(returning: outcome) }
    }
}
