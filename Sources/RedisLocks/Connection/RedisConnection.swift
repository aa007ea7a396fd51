import DistributedLocks
import NIOCore
import NetworkSupport
import Synchronization

/// One connection to a server, shared by any number of tasks: requests are pipelined, and all that are made within one
/// turn of the event loop leave in one write.
///
/// A request that finds no other one on its way is written by the thread that makes it, if the socket permits that: the
/// event loop need not wake up for it.
final class RedisConnection: Sendable {
    private struct Outbox {
        var requests: [PendingRequest] = []
        var isScheduled = false
        var isClosed = false
        /// Whether every request has been answered.
        var isQuiet = false
        /// The socket that other threads may write to; `nil` if only the event loop can write.
        var socket: DirectSocket?
        /// Whether another thread is writing: then the event loop writes later.
        var isWriting = false
        /// The request that another thread writes, or has written, until the reader expects the reply.
        var written: PendingRequest?
        /// The time of the next check for overdue replies.
        var nextCheck: LeaseClock.Instant?
        var server: ServerName?
        var announcements = AnnouncementRule()
        var roundTrip = Duration.zero
    }

    /// Whether the server has refused the subscription, and no other attempt is under way.
    let lacksSubscription = Atomic(false)
    /// The event loop that reads the replies.
    let eventLoop: any EventLoop
    private let reader: NIOLoopBound<ReplyReader>
    /// The timers of the checks for overdue replies.
    private let timers: Timers
    private let silenceTime: Duration?
    private let idleRule: IdleRule
    private let outbox = Mutex(Outbox())
    private let arrival = Mutex<LeaseClock.Instant?>(nil)

    /// When the server has last sent something.
    var lastArrival: LeaseClock.Instant? { arrival.withLock { $0 } }

    /// The name of the server, once it has accepted the client.
    var server: ServerName? { outbox.withLock { $0.server } }

    /// Which of the addresses that the server announces can be used.
    var announcements: AnnouncementRule { outbox.withLock { $0.announcements } }

    /// How long the greeting took.
    var roundTrip: Duration { outbox.withLock { $0.roundTrip } }

    /// Makes a connection around its reader; to be called on the event loop of the reader.
    init(reader: ReplyReader, eventLoop: any EventLoop, timers: Timers) {
        self.eventLoop = eventLoop
        self.reader = NIOLoopBound(reader, eventLoop: eventLoop)
        self.timers = timers
        silenceTime = reader.silenceHandler?.time
        idleRule = reader.idleRule
    }

    /// Sends a request, which ends sooner or later, whatever happens.
    ///
    /// - Parameters:
    ///   - request: The request.
    ///   - isLocked: Whether the caller holds a mutex, so that nothing else may be done in this step.
    func send(_ request: PendingRequest, isLocked: Bool = false) {
        if request.silenceLimit == nil { closeIfForgotten(sent: request.sent) }
        let isInLoop = eventLoop.inEventLoop
        let path = outbox.withLock { outbox -> SendPath in
            guard !outbox.isClosed else { return .closed }
            watch(request, &outbox)
            defer { outbox.isQuiet = false }
            if outbox.isQuiet, !outbox.isWriting, !isInLoop, !isLocked, let socket = outbox.socket {
                outbox.isWriting = true
                outbox.written = request
                return .direct(socket)
            }
            outbox.requests.append(request)
            defer { outbox.isScheduled = true }
            return .queued(isFirst: !outbox.isScheduled, isBurst: outbox.requests.count >= Self.burst)
        }
        switch path {
        case .closed: request.fail(.notSent(Self.endedText))
        case .direct(let socket): write(request, to: socket)
        case .queued(_, isBurst: true) where isInLoop && !isLocked: flush()
        case .queued(isFirst: true, _): eventLoop.execute { self.flush() }
        case .queued: break
        }
    }

    /// Ends a connection that has been idle, unless the server answers soon; see `IdleRule`.
    private func closeIfForgotten(sent: LeaseClock.Instant) {
        let last = lastArrival
        guard let deadline = idleRule.deadline(sent: sent, lastAnswer: last) else { return }
        timers.schedule(at: deadline) { [weak self] in
            if let self, lastArrival == last { close() }
        }
    }

    /// How a request gets to the socket.
    private enum SendPath {
        case closed
        /// Written by the thread that makes it.
        case direct(DirectSocket)
        /// Written by the event loop.
        case queued(isFirst: Bool, isBurst: Bool)
    }

    /// Flush after this many requests, even if more are queued in this turn, so that the server can start.
    private static let burst = ScriptBatch.mostRequests

    /// The server has accepted the client. To be called on the event loop.
    func accepted(
        by server: ServerName?,
        announcements: AnnouncementRule = AnnouncementRule(),
        roundTrip: Duration = .zero
    ) {
        reader.value.isGreeted = true
        let socket = reader.value.transport?.makeDirectSocket()
        outbox.withLock { outbox in
            (outbox.socket, outbox.server, outbox.announcements) = (socket, server, announcements)
            outbox.roundTrip = roundTrip
            outbox.isQuiet = outbox.requests.isEmpty && reader.value.isQuiet
        }
    }

    /// Bytes have arrived. To be called on the event loop.
    func received(_ bytes: ByteBuffer) {
        registerWrittenRequest()
        let reader = reader.value
        reader.received(bytes, onQuiet: becameQuiet)
        arrival.withLock { $0 = reader.lastArrival }
    }

    /// Ends the connection; requests without a reply fail.
    func close() {
        eventLoop.execute { self.reader.value.transport?.close() }
    }

    /// Fails overdue requests, and ends the connection if the server has been silent for too long.
    func checkReplies() {
        eventLoop.execute {
            self.registerWrittenRequest()
            let next = self.reader.value.checkReplies()
            self.outbox.withLock { outbox in
                outbox.nextCheck = nil
                if let next { self.watch(next, &outbox) }
                // Requests that are about to be sent relied on the check that has just ended.
                for request in outbox.requests { self.watch(request, &outbox) }
            }
        }
    }

    /// The connection has ended, or is about to: later requests fail. To be called on the event loop.
    func end(_ reason: String) {
        // First of all: a request that another thread writes after this would never be answered.
        let requests = outbox.withLock { outbox in
            outbox.isClosed = true
            outbox.socket = nil
            defer { outbox.requests = [] }
            return outbox.requests
        }
        registerWrittenRequest()
        reader.value.end(reason)
        for request in requests { request.fail(.notSent(Self.endedText)) }
    }

    private static let endedText = "the connection has ended"

    private func watch(_ request: PendingRequest, _ outbox: inout Outbox) {
        let check = request.firstCheck
        watch(silenceTime.map { min(check, request.sent.advanced(by: $0)) } ?? check, &outbox)
    }

    private func watch(_ deadline: LeaseClock.Instant, _ outbox: inout Outbox) {
        if let next = outbox.nextCheck, next <= deadline { return }
        outbox.nextCheck = deadline
        // A weak reference would make every other reference to the connection slower.
        timers.schedule(at: deadline, checkReplies)
    }

    private func flush() {
        let (written, requests) = outbox.withLock { outbox -> (PendingRequest?, [PendingRequest]) in
            let written = outbox.written.take()
            // The thread that is writing calls again.
            guard !outbox.isWriting else { return (written, []) }
            outbox.isScheduled = false
            defer { outbox.requests.removeAll(keepingCapacity: true) }
            return (written, outbox.requests)
        }
        if let written { reader.value.wasSent(written) }
        reader.value.send(requests)
    }

    /// Writes a request on the thread that makes it.
    private func write(_ request: PendingRequest, to socket: DirectSocket) {
        var bytes = ByteBufferAllocator().buffer(capacity: 512)
        ScriptBatch(request).write(into: &bytes)
        bytes.moveReaderIndex(forwardBy: socket.write(bytes))
        guard bytes.readableBytes > 0 else { return endWriting() }
        // What the system does not take at once goes the usual way, before everything else.
        eventLoop.execute { [bytes] in
            self.reader.value.transport?.write(bytes)
            self.endWriting()
        }
    }

    private func endWriting() {
        let mustFlush = outbox.withLock { outbox in
            outbox.isWriting = false
            return outbox.isScheduled
        }
        if mustFlush { eventLoop.execute { self.flush() } }
    }

    /// Has the reader expect the reply to a request that another thread has written.
    private func registerWrittenRequest() {
        if let written = outbox.withLock({ $0.written.take() }) { reader.value.wasSent(written) }
    }

    /// All requests that the reader knows of have been answered.
    private func becameQuiet() {
        outbox.withLock { $0.isQuiet = $0.requests.isEmpty && $0.written == nil }
    }
}
