import DistributedLocks
import NIOCore
import NetworkSupport
import Synchronization

/// Sends the calls of one connection in batches, delivers their answers, and enforces their deadlines.
///
/// At most one batch is in flight. Calls that arrive meanwhile are queued, and share the next batch and its commit. A
/// call that passes its deadline fails alone. A batch that stays unanswered for too long ends the connection.
///
/// Calls may come from any thread; batches are sent and answered on the connection's event loop.
final class Session: Sendable {
    private struct State {
        var queue = CallQueue()
        /// Whether a batch is in flight, or about to be sent.
        var isBusy = false
        var batchingDelay = BatchingDelay()
        /// Sends the next batch at the end of its batching delay, unless the expected calls come first.
        var delayTimer: Timers.Ticket?
        var isClosed = false
        /// The batch in flight.
        var batch: [Call] = []
        var callCount = 0
        /// When the server last reported a timeout in a wait for a lock or for its standby.
        var lastStall: LeaseClock.Instant?
        var lastAnswer: LeaseClock.Instant?
        /// When the connection is ended, unless the batch in flight has been answered.
        var silenceDeadline: LeaseClock.Instant?
        /// One timer serves all deadlines; it is set to the earliest.
        var deadlineTimer: (ticket: Timers.Ticket, due: LeaseClock.Instant)?
    }

    private static let fewCalls = 8

    let procedure: Procedure
    /// Whether the configuration names another server to fail over to.
    private let hasOtherHosts: Bool
    private let idleRule: IdleRule
    private let connection: ConnectionHandle
    private let clock: LeaseClock
    private let timers: Timers
    private let onMessage: @Sendable (Substring) -> Void
    private let state = Mutex(State())

    init(
        _ procedure: Procedure,
        hasOtherHosts: Bool,
        idleRule: IdleRule,
        clock: LeaseClock,
        timers: Timers,
        onMessage: @escaping @Sendable (Substring) -> Void
    ) {
        (self.procedure, connection, self.clock, self.timers) = (procedure, procedure.server.connection, clock, timers)
        (self.hasOtherHosts, self.onMessage) = (hasOtherHosts, onMessage)
        self.idleRule = idleRule
    }

    /// When a batch was last answered.
    var lastAnswer: LeaseClock.Instant? { state.withLock { $0.lastAnswer } }

    /// How many calls have been made on this connection; `nil` while any is unanswered.
    var completedCalls: Int? { state.withLock { $0.isBusy ? nil : $0.callCount } }

    /// Lets the first batch wait briefly for the `count` tasks that have waited for the connection.
    func expect(_ count: Int, afterTrip trip: Duration) {
        state.withLock { $0.batchingDelay.expect(count, afterTrip: trip, at: clock.now) }
    }

    /// Queues a call. No answer is handled before this returns, so the caller may hold a mutex that its inspector
    /// takes.
    func send(_ call: Call) {
        do {
            let mustFlush = try state.withLock { state throws(RequestFailure) in
                guard !state.isClosed else { throw .closed }
                guard state.queue.add(call) else {
                    throw .refused("\(CallQueue.capacity) requests are waiting already")
                }
                state.callCount += 1
                state.batchingDelay.add(call.request)
                state.silenceDeadline = state.silenceDeadline.map { min($0, clock.now.advanced(by: call.silenceLimit)) }
                let deadline = call.deadline.earliest
                scheduleCheck(at: min(deadline, state.silenceDeadline ?? deadline), &state)
                guard state.delayTimer != nil else { return !exchange(&state.isBusy, with: true) }
                // The next batch is being delayed. If this is the last call that it waits for, the batch is sent now.
                guard state.batchingDelay.delayEnd(queued: state.queue.count, at: clock.now) == nil else {
                    return false
                }
                timers.cancel(state.delayTimer.take())
                return true
            }
            if mustFlush { connection.bound.eventLoop.execute { self.flush() } }
        } catch {
            call.fail(error)
        }
    }

    /// Fails all pending and later calls. This does not need the event loop, which may have shut down.
    func close() {
        let calls = state.withLock { state in
            state.isClosed = true
            timers.cancel(state.delayTimer.take())
            return state.batch + exchange(&state.queue, with: CallQueue()).all
        }
        for call in calls { call.fail(RequestFailure.closed) }
    }

    /// Sends the next batch, or starts its batching delay. Runs on the event loop.
    private func flush() {
        let now = clock.now
        let batch = state.withLock { state -> [Call] in
            if let end = state.batchingDelay.delayEnd(queued: state.queue.count, at: now) {
                state.batch = []
                state.silenceDeadline = nil
                state.delayTimer = timers.schedule(at: end) { self.endDelay() }
                return []
            }
            state.batch = state.queue.nextBatch(isDistant: state.batchingDelay.isDistant)
            state.isBusy = !state.batch.isEmpty
            state.silenceDeadline = state.batch.lazy.map { $0.silenceLimit }.min().map(now.advanced(by:))
            // Renewals have their own limit. A release is retried anyway, and a login is slow where replies are.
            if !state.batch.contains(where: { [.renew, .release].contains($0.request.operation) }),
                let end = idleRule.deadline(sent: now, lastAnswer: state.lastAnswer)
            {
                state.silenceDeadline = state.silenceDeadline.map { min($0, end) }
            }
            if let end = state.silenceDeadline { scheduleCheck(at: end, &state) }
            return state.batch
        }
        guard !batch.isEmpty else { return }
        procedure.call(batch.map { $0.request }) { reply in
            switch reply {
            case .success(let text):
                self.recordAnswer(sent: now, handingOver: Self.handedOver(by: batch, text))
                // The next batch leaves first, so that the server works while these answers are handled.
                self.flush()
                self.answer(batch, text)
            case .failure(let error):
                self.fail(batch, error)
                guard !self.state.withLock({ $0.isClosed }) else { return }
                self.connection.bound.eventLoop.execute { self.flush() }
            }
        }
    }

    private func endDelay() {
        guard state.withLock({ $0.delayTimer.take() }) != nil else { return }
        connection.bound.eventLoop.execute { self.flush() }
    }

    private func recordAnswer(sent: LeaseClock.Instant, handingOver name: LockName?) {
        let now = clock.now
        let trip = sent.duration(to: now)
        state.withLock { state in
            state.lastAnswer = now
            state.batchingDelay.expect(state.batch.count + state.queue.count, afterTrip: trip, at: now)
            // A longer queue is worth a batch of its own.
            guard let name, state.queue.count <= Self.fewCalls else { return }
            state.batchingDelay.expectRelease(of: name, afterTrip: trip, at: now)
            for call in state.queue.all { state.batchingDelay.add(call.request) }
        }
    }

    /// The lock that a batch about one name has handed to a waiter of this client.
    private static func handedOver(by batch: [Call], _ answer: String) -> LockName? {
        guard batch.count <= fewCalls,
            let name = batch.first(where: { $0.request.operation == .release })?.request.name,
            batch.allSatisfy({ $0.request.name == name && [.acquire, .release].contains($0.request.operation) })
        else { return nil }
        let messages = answer.utf8.split(separator: UInt8(ascii: "\n")).dropFirst(batch.count)
        let hasGrant = messages.contains { if case .granted? = try? Message(Substring($0)) { true } else { false } }
        return hasGrant ? name : nil
    }

    private func scheduleCheck(at due: LeaseClock.Instant, _ state: inout State) {
        if let timer = state.deadlineTimer, timer.due <= due { return }
        timers.cancel(state.deadlineTimer?.ticket)
        state.deadlineTimer = (timers.schedule(at: due) { self.checkDeadlines() }, due)
    }

    /// Fails the calls that are overdue, ends the connection if the server has been silent, and sets the next timer.
    private func checkDeadlines() {
        let now = clock.now
        let progress = [lastAnswer, procedure.lastInstallationProgress].compactMap(\.self).max()
        let (calls, isSilent) = state.withLock { state in
            timers.cancel(state.deadlineTimer.take()?.ticket)
            let calls = state.batch + state.queue.all
            let deadlines = calls.map { $0.deadline.instant(lastProgress: progress) }
            let times = (deadlines + [state.silenceDeadline ?? now]).filter { $0 > now }
            // Each check scans the whole queue, so checks are at least 10 ms apart.
            if let next = times.min() { scheduleCheck(at: max(next, now.advanced(by: .milliseconds(10))), &state) }
            return (calls, state.silenceDeadline.map { $0 <= now } ?? false)
        }
        let overdue = calls.filter { !$0.isDone && $0.deadline.instant(lastProgress: progress) <= now }
        abandon(overdue, RequestFailure.overdue)
        if isSilent { connection.end("the server was silent for too long; if it is slow, raise timeout") }
    }

    /// Hands each call its line of the result. The lines after those are messages for this client.
    private func answer(_ batch: [Call], _ text: String) {
        var lines = WordReader(text[...], separator: "\n")
        // The answers of a database without the schema have no mark.
        if text.utf8.starts(with: ServerMark.keyword.utf8), let mark = try? ServerMark(lines.next()) {
            procedure.restarts.record(mark)
        }
        for call in batch { call.succeed((try? lines.next()) ?? "") }
        // Messages beyond the limit are dropped. They are only hints, and heartbeats make up for them.
        for _ in 0..<WordReader.maximumCount {
            guard !lines.isEmpty, let line = try? lines.next() else { return }
            onMessage(line)
        }
    }

    /// Records a stall, and returns whether there was another in the last 30 s.
    private func isStallRepeated() -> Bool {
        let now = clock.now
        return state.withLock { exchange(&$0.lastStall, with: now) }.map { $0.duration(to: now) < .seconds(30) }
            ?? false
    }

    /// Handles the error of a batch: retries its calls one by one, or fails them. Some errors also end the connection.
    private func fail(_ batch: [Call], _ cause: any Error) {
        var failure = cause
        if let error = cause as? PostgresError {
            if error.isDataError, batch.count > 1 { return state.withLock { $0.queue.retryIndividually(batch) } }
            if error.needsNewConnection {
                connection.bound.value.end(ConnectionFailure(.passing, error.reason()))
                failure = RequestFailure.notSent(error.reason())
            } else if error.isStall, hasOtherHosts, isStallRepeated() {
                // A former primary without its standby stays writable, but commits nothing. Another host may be the new
                // primary.
                connection.bound.value.hasStalled = true
                connection.bound.value.end(ConnectionFailure(.passing, error.reason()))
            }
        }
        abandon(batch, failure)
    }

    /// Fails calls, and takes back the queued rest of their runs, which would overtake their retries.
    private func abandon(_ calls: [Call], _ failure: any Error) {
        for call in calls { call.fail(failure) }
        let names = Set(calls.filter { $0.turn != nil }.map(\.request.name))
        guard !names.isEmpty else { return }
        for call in state.withLock({ $0.queue.all }) where call.turn != nil && names.contains(call.request.name) {
            call.fail(RequestFailure.notSent("an earlier request for the lock has failed"))
        }
    }
}
