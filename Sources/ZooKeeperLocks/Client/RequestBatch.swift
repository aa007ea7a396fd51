import DistributedLocks
import NetworkSupport
import Synchronization

/// Requests that are sent together, and their outcomes.
///
/// Ends once: when the last has its outcome, at its deadline, or when the task that waits for it is cancelled. What
/// comes later is dropped, but its place among the answers of the connection is kept.
final class RequestBatch: Sendable {
    /// The outcome of one request.
    typealias Outcome = Result<Answer, RequestFailure>

    private struct State {
        var outcomes: [Outcome?]
        var missing: Int
        var continuation: UnsafeContinuation<[Outcome], Never>?
    }

    /// The operations, each with the watch that it sets.
    let requests: [(Operation, Watch?)]
    /// Whether the paths begin at the root of the ensemble, and not at the chroot.
    let isAbsolute: Bool
    private let state: Mutex<State>

    /// Makes a batch that has not been sent.
    init(_ requests: [(Operation, Watch?)], isAbsolute: Bool = false) {
        self.requests = requests
        self.isAbsolute = isAbsolute
        state = Mutex(State(outcomes: Array(repeating: nil, count: requests.count), missing: requests.count))
    }

    /// Waits for the outcomes, in the order of the requests.
    func outcomes() async -> [Outcome] {
        await withTaskCancellationHandler {
            await withUnsafeContinuation { continuation in change { $0.continuation = continuation } }
        } onCancel: {
            end(.cancelled)
        }
    }

    /// One request has its outcome.
    ///
    /// - Returns: Whether it had none before.
    @discardableResult
    func finish(_ index: Int, _ outcome: Outcome) -> Bool {
        change { state in
            guard state.outcomes[index] == nil else { return false }
            state.outcomes[index] = outcome
            state.missing -= 1
            return true
        }
    }

    /// Gives up on whatever has no outcome yet.
    func end(_ failure: RequestFailure) {
        change { state in
            for index in state.outcomes.indices where state.outcomes[index] == nil {
                state.outcomes[index] = .failure(failure)
            }
            state.missing = 0
        }
    }

    /// Changes the state, and resumes the task that waits once nothing is missing. (Its continuation is not a checked
    /// one, since every request passes through it.)
    private func change<Value: Sendable>(_ body: (inout State) -> Value) -> Value {
        var ready: (UnsafeContinuation<[Outcome], Never>, [Outcome])?
        let value = state.withLock { state in
            let value = body(&state)
            if state.missing == 0, let continuation = state.continuation.take() {
                ready = (continuation, state.outcomes.compactMap(\.self))
            }
            return value
        }
        if let (continuation, outcomes) = ready { continuation.resume(returning: outcomes) }
        return value
    }
}

extension RequestBatch.Outcome {
    /// What the server has answered; `nil` if the request did not get through.
    var answered: Result<Reply, ServerError>? { try? get().result }
}
