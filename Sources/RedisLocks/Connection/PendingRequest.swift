import DistributedLocks
import NetworkSupport

/// Commands and a script call that are sent together, and the reply to the last of them.
///
/// Completed once: by the reply, by a failure, by its deadline or by the cancellation of the task that waits for it.
/// What comes later is dropped, but its place among the replies of the connection is kept.
final class PendingRequest: Sendable {
    typealias Ending = @Sendable (Result<RESPValue, RequestFailure>) -> Void

    let commands: [RedisCommand]
    let call: (any ScriptRequest)?
    let trailer: ScriptTrailer?
    /// Whether the server is believed to know the script.
    let isKnown: Bool
    /// `nil` if the request has to be sent alone.
    let batch: ScriptBatch.Key?
    /// See ``ScriptCall/salt``.
    let salt: UInt64
    /// A reply that comes later counts as lost.
    let deadline: LeaseClock.Instant
    /// The time just before it was sent.
    let sent: LeaseClock.Instant
    /// How long the server may be silent after this request before the connection is given up; if `nil`, a while longer
    /// than until the deadline.
    let silenceLimit: Duration?
    /// Gets the result of a request that no task waits for, on any thread. It must not block.
    private let onEnd: Ending?
    private let slot = ReplySlot<Result<RESPValue, RequestFailure>>()

    init(
        _ commands: [RedisCommand] = [],
        call: (any ScriptRequest)? = nil,
        trailer: ScriptTrailer? = nil,
        isKnown: Bool = true,
        batch: ScriptBatch.Key? = nil,
        salt: UInt64 = 0,
        deadline: LeaseClock.Instant,
        sent: LeaseClock.Instant,
        silenceLimit: Duration? = nil,
        onEnd: Ending? = nil
    ) {
        self.commands = commands
        self.call = call
        self.trailer = trailer
        self.isKnown = isKnown
        self.batch = batch
        self.salt = salt
        self.deadline = deadline
        self.sent = sent
        self.silenceLimit = silenceLimit
        self.onEnd = onEnd
    }

    /// The time of the first check, if no reply comes.
    var firstCheck: LeaseClock.Instant { silenceLimit.map { min(deadline, sent.advanced(by: $0)) } ?? deadline }

    /// When the connection is given up if the server goes on to be silent.
    ///
    /// - Parameters:
    ///   - lastArrival: The time of the last bytes from the server.
    ///   - usual: How long the server may be silent after the deadline, where the request has no limit of its own.
    /// - Returns: The time, which may have passed.
    func endOfSilence(since lastArrival: LeaseClock.Instant, usual: Duration) -> LeaseClock.Instant {
        if let silenceLimit { return max(sent, lastArrival).advanced(by: silenceLimit) }
        return max(deadline, lastArrival).advanced(by: usual)
    }

    /// Whether the request has ended, with or without a reply.
    var isDone: Bool { slot.isDone }

    /// Waits for the reply. Only one task may wait.
    ///
    /// - Throws: ``RequestFailure``; ``RequestFailure/cancelled`` as soon as the task is cancelled.
    @inline(__always)
    func reply() async throws(RequestFailure) -> RESPValue {
        let result = await withTaskCancellationHandler {
            await withUnsafeContinuation { slot.resumeWhenDelivered($0) }
        } onCancel: {
            fail(.cancelled)
        }
        return try result.get()
    }

    /// Delivers the reply. No task sees it before the call has inspected it.
    func succeed(_ value: RESPValue) {
        guard slot.markDone() else { return }
        call?.inspect(value, sent: sent)
        finish(.success(value))
    }

    /// Ends the request without a reply.
    func fail(_ failure: RequestFailure) {
        if slot.markDone() { finish(.failure(failure)) }
    }

    private func finish(_ result: Result<RESPValue, RequestFailure>) {
        if let onEnd { onEnd(result) } else { slot.deliver(result) }
    }
}
