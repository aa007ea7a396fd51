import DistributedLocks
import NetworkSupport

/// One request to the server, and the task that waits for its answer.
///
/// A ``Session`` queues the call and sends it in a batch. The answer, an error, the deadline and a cancellation compete
/// to complete the call: the first one wins, and the others do nothing.
final class Call: Sendable {
    /// Updates the client's state from an answer, for example by adding a waiter that the server has queued.
    ///
    /// An inspector runs on the event loop before any later message is handled, so a message about that waiter finds
    /// it. It does not run if the call has already failed, since no task would get the answer.
    typealias Inspector = @Sendable (Answer) throws -> Void

    let request: Request
    let deadline: CallDeadline
    /// How long a batch may stay unanswered while this call is pending. After that the connection is replaced.
    let silenceLimit: Duration
    private let inspect: Inspector?
    private let slot = ReplySlot<Result<Answer, any Error>>()
    /// Its place in a run, in which it must not take effect after an earlier call has failed.
    let turn: (any RequestTurn)?

    init(
        _ request: Request,
        until deadline: CallDeadline,
        silenceLimit: Duration,
        turn: (any RequestTurn)? = nil,
        inspect: Inspector? = nil
    ) {
        (self.request, self.deadline, self.silenceLimit, self.inspect) = (request, deadline, silenceLimit, inspect)
        self.turn = turn
    }

    var isDone: Bool { slot.isDone }

    /// Parses the call's line of the batch's result, runs the inspector, and wakes the task.
    func succeed(_ line: Substring) {
        guard slot.markDone() else { return }
        let result = Result {
            let answer = try Answer(line)
            try inspect?(answer)
            return answer
        }
        slot.deliver(result)
    }

    func fail(_ error: any Error) {
        guard slot.markDone() else { return }
        // At once: a later request of the run could be sent before this task resumes.
        turn?.attemptFailed()
        slot.deliver(.failure(error))
    }

    /// Waits for the answer. Only one task may wait. A cancellation does not stop a request that has been sent.
    @discardableResult
    func reply() async throws -> Answer {
        let result = await withTaskCancellationHandler {
            await withUnsafeContinuation { slot.resumeWhenDelivered($0) }
        } onCancel: {
            fail(RequestFailure.cancelled)
        }
        return try result.get()
    }
}
