import DistributedLocks
import NetworkSupport
import Synchronization

/// A request on its way. It is completed once: by its answer, an error, its deadline or a cancellation.
final class Call: Sendable {
    /// Notes what an answer says of waiters, and returns the one that it has admitted. It runs before any later
    /// message, and only if the task will get the reply.
    typealias Inspector = @Sendable (Answer) throws -> QueuedClaim?

    struct Reply {
        let answer: Answer
        let admitted: QueuedClaim?
    }

    private struct State {
        var result: Result<Reply, any Error>?
        var task: UnsafeContinuation<Void, Never>?
    }

    let request: Request
    let deadline: LeaseClock.Instant
    /// How long the server may be silent before the connection is replaced.
    let silenceLimit: Duration
    private let inspect: Inspector?
    private let done = Atomic(false)
    private let state = Mutex(State())

    init(_ request: Request, until deadline: LeaseClock.Instant, silenceLimit: Duration, inspect: Inspector? = nil) {
        (self.request, self.deadline, self.silenceLimit, self.inspect) = (request, deadline, silenceLimit, inspect)
    }

    var isDone: Bool { done.load(ordering: .acquiring) }

    func succeed(_ line: Substring) {
        complete {
            let answer = try Answer(line)
            return Reply(answer: answer, admitted: try inspect?(answer))
        }
    }

    func fail(_ error: any Error) { complete { throw error } }

    /// Only one task may wait.
    @discardableResult
    func reply() async throws -> Reply {
        await withTaskCancellationHandler {
            await withUnsafeContinuation { (task: UnsafeContinuation<Void, Never>) in
                state.withLock { state in
                    state.task = task
                    return state.result == nil ? nil : state.task.take()
                }?.resume()
            }
        } onCancel: {
            fail(RequestFailure.cancelled)
        }
        return try state.withLock { $0.result.take() ?? .failure(RequestFailure.cancelled) }.get()
    }

    private func complete(_ body: () throws -> Reply) {
        guard !done.exchange(true, ordering: .acquiringAndReleasing) else { return }
        let result = Result(catching: body)
        state.withLock { state in
            state.result = result
            return state.task.take()
        }?.resume()
    }
}
