import DistributedLocks
import NIOCore
import NetworkSupport
import Synchronization

/// Sends the calls of one connection, one batch at a time. The calls that arrive meanwhile share the next commit.
final class Session: Sendable {
    private struct State {
        var queue = CallQueue()
        /// Whether a batch is under way, or about to be sent.
        var isBusy = false
        var isClosed = false
        var batch: [Call] = []
        var lastAnswer: LeaseClock.Instant?
        /// The connection ends then, unless that batch is answered.
        var silenceEnd: LeaseClock.Instant?
        /// One timer serves all deadlines.
        var check: (ticket: Timers.Ticket, due: LeaseClock.Instant)?
    }

    let caller: Caller
    private let connection: ConnectionHandle
    private let clock: LeaseClock
    private let timers: Timers
    private let onMessage: @Sendable (Substring) -> Void
    private let state = Mutex(State())

    init(
        _ caller: Caller,
        on connection: ConnectionHandle,
        clock: LeaseClock,
        timers: Timers,
        onMessage: @escaping @Sendable (Substring) -> Void
    ) {
        (self.caller, self.connection, self.clock, self.timers) = (caller, connection, clock, timers)
        self.onMessage = onMessage
    }

    /// When a batch was last answered.
    var lastAnswer: LeaseClock.Instant? { state.withLock { $0.lastAnswer } }

    /// Queues a call. It reads no answer in this step, so the caller may hold a mutex.
    func send(_ call: Call) {
        do {
            let wasBusy = try state.withLock { state throws(RequestFailure) in
                guard !state.isClosed else { throw .closed }
                guard state.queue.add(call) else {
                    throw .refused("\(CallQueue.capacity) requests are waiting already")
                }
                state.silenceEnd = state.silenceEnd.map { min($0, clock.now.advanced(by: call.silenceLimit)) }
                scheduleCheck(at: min(call.deadline, state.silenceEnd ?? call.deadline), &state)
                return exchange(&state.isBusy, with: true)
            }
            if !wasBusy { connection.bound.eventLoop.execute { self.flush() } }
        } catch {
            call.fail(error)
        }
    }

    /// Fails all calls, also later ones, without the event loop.
    func close() {
        let calls = state.withLock { state in
            state.isClosed = true
            return state.batch + exchange(&state.queue, with: CallQueue()).all
        }
        for call in calls { call.fail(RequestFailure.closed) }
    }

    private func flush() {
        let batch = state.withLock { state in
            state.batch = state.queue.nextBatch()
            state.isBusy = !state.batch.isEmpty
            state.silenceEnd = state.batch.lazy.map { $0.silenceLimit }.min().map(clock.now.advanced(by:))
            if let end = state.silenceEnd { scheduleCheck(at: end, &state) }
            return state.batch
        }
        guard !batch.isEmpty else { return }
        connection.bound.value.send(caller.statement(batch.map { $0.request })) { reply in
            switch reply {
            case .success(let rows):
                self.state.withLock { $0.lastAnswer = self.clock.now }
                self.flush()
                self.answer(batch, rows.first?.first.flatMap { $0 } ?? "")
            case .failure(let error):
                self.fail(batch, error)
                guard !self.state.withLock({ $0.isClosed }) else { return }
                self.connection.bound.eventLoop.execute { self.flush() }
            }
        }
    }

    private func scheduleCheck(at due: LeaseClock.Instant, _ state: inout State) {
        if let check = state.check, check.due <= due { return }
        timers.cancel(state.check?.ticket)
        state.check = (timers.schedule(at: due) { self.check() }, due)
    }

    private func check() {
        let now = clock.now
        let (calls, isSilent) = state.withLock { state in
            timers.cancel(state.check.take()?.ticket)
            let calls = state.batch + state.queue.all
            let times = (calls.map(\.deadline) + [state.silenceEnd ?? now]).filter { $0 > now }
            // Each check reads the whole queue.
            if let next = times.min() { scheduleCheck(at: max(next, now.advanced(by: .milliseconds(10))), &state) }
            return (calls, state.silenceEnd.map { $0 <= now } ?? false)
        }
        for call in calls where call.deadline <= now { call.fail(RequestFailure.overdue) }
        if isSilent { connection.end("the server was silent for too long") }
    }

    private func answer(_ batch: [Call], _ text: String) {
        let lines = text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        guard lines.count >= batch.count else { return fail(batch, MalformedAnswer()) }
        for (call, line) in zip(batch, lines) { call.succeed(Substring(line)) }
        for line in lines.dropFirst(batch.count) { onMessage(Substring(line)) }
    }

    private func fail(_ batch: [Call], _ cause: any Error) {
        var failure = cause
        if let error = cause as? PostgresError {
            if error.isAboutData, batch.count > 1 { return state.withLock { $0.queue.retrySingly(batch) } }
            if error.needsNewConnection {
                connection.bound.value.end(ConnectionFailure(.passing, error.reason()))
                failure = RequestFailure.notSent(error.reason())
            }
        }
        for call in batch { call.fail(failure) }
    }
}
