import DistributedLocks
import NetworkSupport

/// A request on its way. It is completed once: by its answer, an error, its deadline or a cancellation.
final class Call: Sendable {
    /// Notes what an answer says of waiters. It runs before any later message, and only if the task will get the
    /// answer.
    typealias Inspector = @Sendable (Answer) throws -> Void

    let request: Request
    let deadline: CallDeadline
    /// How long the server may be silent before the connection is replaced.
    let silenceLimit: Duration
    private let inspect: Inspector?
    private let slot = ReplySlot<Result<Answer, any Error>>()

    init(_ request: Request, until deadline: CallDeadline, silenceLimit: Duration, inspect: Inspector? = nil) {
        (self.request, self.deadline, self.silenceLimit, self.inspect) = (request, deadline, silenceLimit, inspect)
    }

    var isDone: Bool { slot.isDone }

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
        if slot.markDone() { slot.deliver(.failure(error)) }
    }

    /// Only one task may wait.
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
