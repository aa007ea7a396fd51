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
        var gathering = Gathering()
        /// Sends the next batch, unless the calls that it waits for come first.
        var pause: Timers.Ticket?
        var isClosed = false
        var batch: [Call] = []
        var callCount = 0
        /// When the server has last failed to complete a batch in time.
        var lastStall: LeaseClock.Instant?
        var lastAnswer: LeaseClock.Instant?
        /// The connection ends then, unless that batch is answered.
        var silenceEnd: LeaseClock.Instant?
        /// One timer serves all deadlines.
        var check: (ticket: Timers.Ticket, due: LeaseClock.Instant)?
    }

    let procedure: Procedure
    private let hasOtherHosts: Bool
    private let connection: ConnectionHandle
    private let clock: LeaseClock
    private let timers: Timers
    private let onMessage: @Sendable (Substring) -> Void
    private let state = Mutex(State())

    init(
        _ procedure: Procedure,
        hasOtherHosts: Bool,
        clock: LeaseClock,
        timers: Timers,
        onMessage: @escaping @Sendable (Substring) -> Void
    ) {
        (self.procedure, connection, self.clock, self.timers) = (procedure, procedure.server.connection, clock, timers)
        (self.hasOtherHosts, self.onMessage) = (hasOtherHosts, onMessage)
    }

    /// When a batch was last answered.
    var lastAnswer: LeaseClock.Instant? { state.withLock { $0.lastAnswer } }

    /// How many calls were made; `nil` while any is unanswered.
    var completedCalls: Int? { state.withLock { $0.isBusy ? nil : $0.callCount } }

    /// Lets the first batch wait a moment for the tasks that have waited for the connection.
    func expect(_ count: Int, afterTrip trip: Duration) {
        state.withLock { $0.gathering.expect(count, afterTrip: trip, at: clock.now) }
    }

    /// Queues a call. It reads no answer in this step, so the caller may hold a mutex.
    func send(_ call: Call) {
        do {
            let mustFlush = try state.withLock { state throws(RequestFailure) in
                guard !state.isClosed else { throw .closed }
                guard state.queue.add(call) else {
                    throw .refused("\(CallQueue.capacity) requests are waiting already")
                }
                state.callCount += 1
                state.silenceEnd = state.silenceEnd.map { min($0, clock.now.advanced(by: call.silenceLimit)) }
                let deadline = call.deadline.earliest
                scheduleCheck(at: min(deadline, state.silenceEnd ?? deadline), &state)
                guard state.pause != nil else { return !exchange(&state.isBusy, with: true) }
                guard state.gathering.pauseEnd(queued: state.queue.count, at: clock.now) == nil else { return false }
                timers.cancel(state.pause.take())
                return true
            }
            if mustFlush { connection.bound.eventLoop.execute { self.flush() } }
        } catch {
            call.fail(error)
        }
    }

    /// Fails all calls, also later ones, without the event loop.
    func close() {
        let calls = state.withLock { state in
            state.isClosed = true
            timers.cancel(state.pause.take())
            return state.batch + exchange(&state.queue, with: CallQueue()).all
        }
        for call in calls { call.fail(RequestFailure.closed) }
    }

    private func flush() {
        let now = clock.now
        let batch = state.withLock { state -> [Call] in
            if let end = state.gathering.pauseEnd(queued: state.queue.count, at: now) {
                state.batch = []
                state.silenceEnd = nil
                state.pause = timers.schedule(at: end) { self.endPause() }
                return []
            }
            state.batch = state.queue.nextBatch(
                serverPostpones: procedure.postpones,
                isDistant: state.gathering.isDistant
            )
            state.isBusy = !state.batch.isEmpty
            state.silenceEnd = state.batch.lazy.map { $0.silenceLimit }.min().map(now.advanced(by:))
            if let end = state.silenceEnd { scheduleCheck(at: end, &state) }
            return state.batch
        }
        guard !batch.isEmpty else { return }
        procedure.call(batch.map { $0.request }) { reply in
            switch reply {
            case .success(let text):
                self.noteAnswer(sent: now)
                self.flush()
                self.answer(batch, text)
            case .failure(let error):
                self.fail(batch, error)
                guard !self.state.withLock({ $0.isClosed }) else { return }
                self.connection.bound.eventLoop.execute { self.flush() }
            }
        }
    }

    private func endPause() {
        guard state.withLock({ $0.pause.take() }) != nil else { return }
        connection.bound.eventLoop.execute { self.flush() }
    }

    private func noteAnswer(sent: LeaseClock.Instant) {
        let now = clock.now
        state.withLock { state in
            state.lastAnswer = now
            let count = state.batch.count + state.queue.count
            state.gathering.expect(count, afterTrip: sent.duration(to: now), at: now)
        }
    }

    private func scheduleCheck(at due: LeaseClock.Instant, _ state: inout State) {
        if let check = state.check, check.due <= due { return }
        timers.cancel(state.check?.ticket)
        state.check = (timers.schedule(at: due) { self.check() }, due)
    }

    private func check() {
        let now = clock.now
        let progress = [lastAnswer, procedure.lastInstallationStep].compactMap(\.self).max()
        let (calls, isSilent) = state.withLock { state in
            timers.cancel(state.check.take()?.ticket)
            let calls = state.batch + state.queue.all
            let deadlines = calls.map { $0.deadline.instant(lastProgress: progress) }
            let times = (deadlines + [state.silenceEnd ?? now]).filter { $0 > now }
            // Each check reads the whole queue.
            if let next = times.min() { scheduleCheck(at: max(next, now.advanced(by: .milliseconds(10))), &state) }
            return (calls, state.silenceEnd.map { $0 <= now } ?? false)
        }
        for call in calls where call.deadline.instant(lastProgress: progress) <= now {
            call.fail(RequestFailure.overdue)
        }
        if isSilent { connection.end("the server was silent for too long") }
    }

    private func answer(_ batch: [Call], _ text: String) {
        var lines = Words(text[...], separator: "\n")
        for call in batch { call.succeed((try? lines.next()) ?? "") }
        // Heartbeats make up for further messages.
        for _ in 0..<Words.maximumCount {
            guard !lines.isEmpty, let line = try? lines.next() else { return }
            onMessage(line)
        }
    }

    private func isStallRepeated() -> Bool {
        let now = clock.now
        return state.withLock { exchange(&$0.lastStall, with: now) }.map { $0.duration(to: now) < .seconds(30) }
            ?? false
    }

    private func fail(_ batch: [Call], _ cause: any Error) {
        var failure = cause
        if let error = cause as? PostgresError {
            if error.isAboutData, batch.count > 1 { return state.withLock { $0.queue.retrySingly(batch) } }
            if error.needsNewConnection {
                connection.bound.value.end(ConnectionFailure(.passing, error.reason()))
                failure = RequestFailure.notSent(error.reason())
            } else if error.isStall, hasOtherHosts, isStallRepeated() {
                // A former primary without its standby stays writable, but commits nothing.
                connection.bound.value.hasStalled = true
                connection.bound.value.end(ConnectionFailure(.passing, error.reason()))
            }
        }
        for call in batch { call.fail(failure) }
    }
}
