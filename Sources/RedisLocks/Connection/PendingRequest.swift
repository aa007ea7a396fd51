import DistributedLocks
import NIOCore
import NetworkSupport
import Synchronization

/// Commands that are sent together, and the reply to the last of them.
///
/// Completed once: by the reply, by a failure, by its deadline or by the cancellation of the task that waits for it.
/// What comes later is dropped, but its place among the replies of the connection is kept.
final class PendingRequest: Sendable {
    private enum State {
        case waiting(UnsafeContinuation<RESPValue, any Error>?)
        /// The reply has come, and no task sees it before the inspection has ended.
        case inspecting(UnsafeContinuation<RESPValue, any Error>?)
        case done(Result<RESPValue, RequestFailure>)
    }

    let commands: [RedisCommand]
    /// A reply that comes later counts as lost.
    let deadline: LeaseClock.Instant
    /// How long the server may be silent after this request before the connection is given up; `nil` if that is not
    /// urgent.
    private let silenceLimit: Duration?
    /// `nil` if it has to be sent alone.
    let fitness: ScriptBatch.Fitness?
    /// Gets the result of a request that no task waits for.
    private let onEnd: Ending?

    private let state = Mutex(State.waiting(nil))
    /// Sees the reply first, on the event loop, in the order in which replies and messages arrive.
    private let inspect: Inspection?
    /// The time just before it was sent.
    let sent: LeaseClock.Instant

    /// Sees a reply, and when its request was sent.
    typealias Inspection = @Sendable (RESPValue, LeaseClock.Instant) -> Void
    typealias Ending = @Sendable (Result<RESPValue, RequestFailure>) -> Void

    /// Makes a request that has not been sent.
    ///
    /// - Parameters:
    ///   - commands: The commands, which are sent without anything in between.
    ///   - deadline: When to give up.
    ///   - sent: The present, just before it is sent.
    ///   - silenceLimit: How long the server may be silent from then on before the connection is given up; if `nil`, a
    ///     while longer than until the deadline.
    ///   - inspect: Called with the reply before the waiting task sees it, unless the request has ended already. It
    ///     must not block.
    ///   - fitness: What makes it fit for a batch.
    ///   - onEnd: Called once with the result, on any thread. It must not block.
    init(
        _ commands: [RedisCommand],
        deadline: LeaseClock.Instant,
        sent: LeaseClock.Instant,
        silenceLimit: Duration? = nil,
        inspect: Inspection? = nil,
        fitness: ScriptBatch.Fitness? = nil,
        onEnd: Ending? = nil
    ) {
        self.commands = commands
        self.deadline = deadline
        self.sent = sent
        self.silenceLimit = silenceLimit
        self.inspect = inspect
        self.fitness = fitness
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
    var isDone: Bool {
        state.withLock { state in
            if case .waiting = state { false } else { true }
        }
    }

    /// The commands as they are sent.
    var bytes: ByteBuffer {
        var bytes = ByteBufferAllocator().buffer(capacity: 512)
        for command in commands { command.write(into: &bytes) }
        return bytes
    }

    /// Waits for the reply.
    ///
    /// - Throws: ``RequestFailure``; ``RequestFailure/cancelled`` as soon as the task is cancelled.
    func reply() async throws(RequestFailure) -> RESPValue {
        do {
            return try await withTaskCancellationHandler {
                try await withUnsafeThrowingContinuation { enter($0) }
            } onCancel: {
                fail(.cancelled)
            }
        } catch let failure as RequestFailure {
            throw failure
        } catch {
            throw .cancelled
        }
    }

    /// Delivers the reply.
    func succeed(_ value: RESPValue) {
        finish(.success(value))
    }

    /// Ends the request without a reply.
    func fail(_ failure: RequestFailure) {
        finish(.failure(failure))
    }

    /// The continuation is resumed exactly once: here, or by ``finish(_:)``. (It is not a checked continuation, since
    /// every request passes through it.)
    private func enter(_ continuation: UnsafeContinuation<RESPValue, any Error>) {
        let result = state.withLock { state -> Result<RESPValue, RequestFailure>? in
            switch state {
            case .waiting: state = .waiting(continuation)
            case .inspecting: state = .inspecting(continuation)
            case .done(let result): return result
            }
            return nil
        }
        if let result { continuation.resume(with: result.mapError { $0 as any Error }) }
    }

    private func finish(_ result: Result<RESPValue, RequestFailure>) {
        var continuation: UnsafeContinuation<RESPValue, any Error>?
        let inspection: (value: RESPValue, inspect: Inspection)? =
            if case .success(let value) = result, let inspect { (value, inspect) } else { nil }
        let isFirst = state.withLock { state in
            guard case .waiting(let waiting) = state else { return false }
            continuation = waiting
            state = inspection == nil ? .done(result) : .inspecting(waiting)
            return true
        }
        guard isFirst else { return }
        if let inspection {
            inspection.inspect(inspection.value, sent)
            // A task may have begun to wait meanwhile.
            state.withLock { state in
                if case .inspecting(let waiting) = state { continuation = waiting }
                state = .done(result)
            }
        }
        continuation?.resume(with: result.mapError { $0 as any Error })
        onEnd?(result)
    }
}
