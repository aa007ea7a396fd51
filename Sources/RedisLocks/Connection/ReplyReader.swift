import DistributedLocks
import NIOCore
import NetworkSupport

/// Reads the replies to the requests of one connection, and writes the requests. Lives on the event loop of its
/// connection.
final class ReplyReader {
    /// A function that is called repeatedly while the server owes a reply and has been silent for `time`.
    typealias SilenceHandler = (time: Duration, report: @Sendable () -> Void)

    /// The shortest time from one look at overdue replies to the next.
    private static let checkInterval = Duration.milliseconds(10)

    private let clock: LeaseClock
    private let silenceLimit: Duration
    let idleRule: IdleRule
    private let maximumOwed: Int
    private var decoder: RESPDecoder
    private var owed = ReplyQueue<ScriptBatch>()
    /// How many requests these batches have.
    private var owedRequests = 0
    private(set) var lastArrival: LeaseClock.Instant
    private var hasServed = false
    private var hasEnded = false
    /// Why the connection cannot be used, if this reader has found that out.
    private(set) var failure: ConnectionFailure?
    /// Whether the server has sent anything that makes sense.
    private(set) var hasHeard = false
    /// Whether the first reply, the one to the greeting, is an error.
    private(set) var refusesGreeting = false
    /// Whether the server has accepted the client.
    var isGreeted = false
    /// Called with each message.
    var onPush: ([RESPValue]) -> Void = { _ in }
    /// Called when a request is answered for the first time since ``isGreeted`` was set.
    var onServed: () -> Void = {}
    /// Hears of a silent server long before its connection is given up; to be set before the connection is made.
    var silenceHandler: SilenceHandler?
    /// The connection, while it is open.
    var transport: (any Transport)?

    /// Makes the reader of one connection, with the limits of a configuration.
    init(clock: LeaseClock, configuration: RedisConfiguration) {
        self.clock = clock
        silenceLimit = configuration.requestTimeout
        idleRule = IdleRule(requestTimeout: configuration.requestTimeout)
        maximumOwed = configuration.limits.outstandingRequests
        decoder = RESPDecoder(limits: configuration.limits.replies)
        lastArrival = clock.now
    }

    /// Bytes have arrived. `onQuiet` is called when the last open request is answered, before its task goes on.
    func received(_ bytes: ByteBuffer, onQuiet: () -> Void = {}) {
        guard failure == nil else { return }
        lastArrival = clock.now
        decoder.append(bytes)
        do {
            while let value = try decoder.next() {
                guard take(value, onQuiet) else { return close(Self.explain(unexpected: value)) }
            }
        } catch {
            let reason = "the server sent something that is not Redis protocol: \(error)"
            close(ConnectionFailure(hasHeard ? .passing : .unusable, reason))
        }
    }

    /// Writes the requests since the last turn in one write.
    func send(_ requests: [PendingRequest]) {
        guard let transport, !hasEnded else {
            for request in requests { request.fail(.notSent(failure?.reason ?? "the connection has ended")) }
            return
        }
        let wanted = requests.contains { $0.isDone } ? requests.filter { !$0.isDone } : requests
        let room = max(0, maximumOwed - owedRequests)
        let batches = ScriptBatch.batches(of: wanted.prefix(room))
        if !batches.isEmpty {
            var bytes = ByteBufferAllocator().buffer(capacity: 512 * min(wanted.count, ScriptBatch.mostRequests))
            for batch in batches {
                expect(batch)
                batch.write(into: &bytes)
            }
            transport.write(bytes)
        }
        for request in wanted.dropFirst(room) { request.fail(.refused("too many requests wait for an answer")) }
    }

    /// Another thread has written a request.
    func wasSent(_ request: PendingRequest) { expect(ScriptBatch(request)) }

    private func expect(_ batch: ScriptBatch) {
        owed.sent(batch, replies: batch.replyCount)
        owedRequests += batch.requests.count
    }

    /// Whether every request has been answered.
    var isQuiet: Bool { owed.count == 0 }

    /// Fails overdue requests, and ends the connection if the server has been silent for too long.
    ///
    /// - Returns: When to look again; `nil` if nothing is owed.
    func checkReplies() -> LeaseClock.Instant? {
        let now = clock.now
        var next: LeaseClock.Instant?
        var isTooSilent = false
        var firstSent: LeaseClock.Instant?
        for request in owed.all.flatMap(\.requests) {
            firstSent = firstSent ?? request.sent
            let end = request.endOfSilence(since: lastArrival, usual: silenceLimit)
            if end <= now { isTooSilent = true }
            if request.deadline <= now { request.fail(.overdue) }
            let check = request.deadline <= now ? end : min(request.deadline, end)
            next = min(next ?? check, check)
        }
        if isTooSilent {
            close(ConnectionFailure(.passing, "the server has been silent for too long; if it is slow, raise timeout"))
            return nil
        }
        if let silenceHandler, let firstSent {
            var due = max(firstSent, lastArrival).advanced(by: silenceHandler.time)
            if due <= now {
                silenceHandler.report()
                due = now.advanced(by: silenceHandler.time)
            }
            next = min(next ?? due, due)
        }
        // Each look is at all requests, so thousands of deadlines in a row must not cause a look each.
        return next.map { max($0, now.advanced(by: Self.checkInterval)) }
    }

    /// The connection has ended.
    func end(_ reason: String) {
        guard !hasEnded else { return }
        hasEnded = true
        transport = nil
        let reason = failure?.reason ?? reason
        for request in owed.end().flatMap(\.requests) { request.fail(.unanswered(reason)) }
    }

    private func take(_ value: RESPValue, _ onQuiet: () -> Void) -> Bool {
        switch owed.received(value) {
        case .reply(let batch, let value):
            owedRequests -= batch.requests.count
            if !isGreeted, !hasHeard, case .error = value { refusesGreeting = true }
            if isGreeted, !hasServed { serve(value) }
            if isQuiet { onQuiet() }
            batch.deliver(value)
        case .push(let message): onPush(message)
        case .nothing: break
        case .unexpected: return false
        }
        hasHeard = true
        return true
    }

    private func serve(_ value: RESPValue) {
        if case .error = value { return }
        hasServed = true
        onServed()
    }

    /// A server that has no room for another client says so unasked.
    private static func explain(unexpected value: RESPValue) -> ConnectionFailure {
        if case .error(let error) = value { return ConnectionFailure(.passing, "the server says: \(error)") }
        return ConnectionFailure(.passing, "the server sent a reply without a request")
    }

    private func close(_ reason: ConnectionFailure) {
        failure = failure ?? reason
        transport?.close()
    }
}
