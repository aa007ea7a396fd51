import DistributedLocks
import NIOCore
import NetworkSupport

/// The life of a client's session with an ensemble, as a value without I/O: an event goes in, what has to be done comes
/// out.
///
/// ```
///          start            opened              answer                 close
///   idle ─────────▶ connecting ─────▶ handshaking ─────▶ attached ─────────▶ ending ─────▶ closed
///                    ▲  ▲                │    │             │                ▲    │
///                    │  └──── failed ────┘    └─────────────┼─ given up ─────┘    │
///                    ├─────────── connection lost ──────────┘                     │
///                    └─────────── for a new session ──────────────────────────────┘
/// ```
///
/// - *idle*: no request has been made yet.
/// - *connecting*: there is no connection; the `ConnectionPlan` brings one.
/// - *handshaking*: the connection is open, and the handshake is sent: it asks for a new session, or continues the
///   present one.
/// - *authenticating*: with SASL, the login comes between the answer to the handshake and the next phase.
/// - *attached*: requests are sent and answered in order, and the session is announced once the credentials are
///   accepted. Pings go out when nothing else does. If the server owes an answer and is silent for a quarter to a third
///   of the session timeout, be it that it answers no ping or that it cannot write, another one is tried.
/// - *ending*: the session is being ended, with its nodes: its user is done, or it had been given up and turns out to
///   live.
/// - *closed*: the end.
///
/// A session that has had no sign of life from any server for four thirds of its timeout is given up: every holder and
/// waiter learns that it has expired, whether or not servers can be reached. Its number is kept until a server has
/// confirmed its end, since a session that lives on would keep its nodes. The last transaction that was seen is
/// forgotten with it, since an ensemble that has lost its data refuses clients that have seen more than there is.
struct SessionMachine<Request: Sendable, Watcher: Hashable & Sendable>: Sendable {
    typealias Effect = SessionEffect<Request, Watcher>
    typealias Instant = LeaseClock.Instant

    /// A request to be sent.
    struct Submission: Sendable {
        var operation: Operation
        /// The watcher of the watch that the operation sets; `nil` if it sets none.
        var watcher: Watcher?
        /// What its answer comes with.
        var request: Request
        /// Whether paths are taken as they are, and not as below the chroot.
        var isAbsolute = false
    }

    /// Where it is; see the description of the type.
    enum Phase: Sendable {
        case idle
        case connecting
        case handshaking(sent: Instant, until: Instant)
        case authenticating(PendingLogin, until: Instant)
        case attached
        case ending(xid: Int32, until: Instant)
        case closed
    }

    /// The session as the servers know it.
    struct Session: Sendable {
        let id: Int64
        let password: [UInt8]
        let times: SessionTimes
        /// Whether it has expired for its user.
        var isGivenUp = false
    }

    /// The credentials may differ from connection to connection.
    var options: SessionOptions
    var phase = Phase.idle {
        didSet { attachment = Attachment(lastSent: lastContact) }
    }
    /// What is known of the connection while the session is attached; empty in every other phase.
    var attachment: Attachment<Request, Watcher>
    var session: Session?
    var proof: SessionProof?
    var watches = WatchRegistry<Watcher>()
    /// The last transaction that has been seen in this session.
    var lastZxid: Int64 = 0
    /// The last transaction that all watches know of, while they are being set again. Later ones have been seen
    /// meanwhile.
    var watchesSince: Int64?
    /// When a request was sent that was answered, at the latest.
    var lastContact: Instant
    /// The number of the last request. It goes on from connection to connection: if a number is used again, some
    /// servers return the answer to the old transaction.
    var xid = Xid()
    /// When the first handshake was sent since one was answered.
    var firstHandshake: Instant?
    /// The number of the present connection.
    var connection = 0
    /// Until when the session has to be ended, once its user is done.
    var closingDeadline: Instant?

    /// How many bytes of paths are sent at a time when watches are set again.
    static var watchPortion: Int { 128 * 1_024 }

    /// How long most requests are at the most, in bytes.
    private static var usualLength: Int { 256 }

    /// Makes a machine that waits for ``start(at:)``.
    ///
    /// - Parameters:
    ///   - options: What to ask the servers for.
    ///   - now: The present.
    init(options: SessionOptions, now: Instant) {
        self.options = options
        lastContact = now
        attachment = Attachment(lastSent: now)
    }

    /// What follows from the session timeout that was granted, or else from the one that is asked for.
    var times: SessionTimes { session?.times ?? SessionTimes(timeout: options.timeout) }

    /// When ``clockReached(_:)`` wants to be called; `nil` if never.
    var nextWake: Instant? {
        var wake: Instant
        let givingUp = session.flatMap { session in
            session.isGivenUp ? nil : lastContact.advanced(by: session.times.givingUp)
        }
        switch phase {
        case .idle, .closed: return nil
        case .connecting: return [givingUp, closingDeadline].compactMap(\.self).min()
        case .handshaking(_, let until), .authenticating(_, let until), .ending(_, let until):
            wake = givingUp.map { min($0, until) } ?? until
        case .attached:
            let (times, owed) = (times, attachment.owedSince)
            wake =
                owed.map { $0.advanced(by: times.answerTimeout) }
                ?? attachment.lastSent.advanced(by: times.pingInterval)
            if attachment.mayPing { wake = min(wake, attachment.lastSent.advanced(by: times.pingInterval)) }
        }
        return closingDeadline.map { min($0, wake) } ?? wake
    }

    /// The user wants the session: connecting begins.
    mutating func start(at now: Instant) -> [Effect] {
        guard case .idle = phase else { return [] }
        return connect()
    }

    /// Sends requests, one right after the other. If that is not possible now, they fail.
    mutating func submit(_ requests: [Submission], at now: Instant) -> [Effect] {
        guard case .attached = phase, closingDeadline == nil else {
            let failure = closingDeadline == nil ? RequestFailure.notSent("there is no connection") : .closed
            return requests.map { .failed($0.request, failure) }
        }
        var effects: [Effect] = []
        var bytes = ByteBuffer()
        bytes.reserveCapacity(Self.usualLength * requests.count)
        for submission in requests {
            guard attachment.pending.count < options.maximumRequests else {
                effects.append(.failed(submission.request, .refused("too many requests wait for an answer")))
                continue
            }
            let start = bytes.writerIndex
            let xid = self.xid.next()
            let chroot = submission.isAbsolute ? Chroot() : options.chroot
            submission.operation.write(xid: xid, below: chroot, into: &bytes)
            guard bytes.writerIndex - start - 4 <= options.maximumRequestLength else {
                bytes.moveWriterIndex(to: start)
                effects.append(.failed(submission.request, .refused("the request is too large for a server")))
                continue
            }
            attachment.pending.append(.init(xid: xid, submission: submission, chroot: chroot, sent: now))
            if case .watch(let paths) = submission.operation, let watcher = submission.watcher {
                attachment.settingWatchers.insert(watcher)
                for path in paths { watches.add(watcher, .data, at: path) }
            }
        }
        if bytes.readableBytes > 0 {
            attachment.lastSent = now
            effects.append(.write(bytes))
        }
        return effects
    }

    /// Removes a watcher that no longer wants events of these paths.
    mutating func forget(_ watcher: Watcher, at paths: [String]) {
        for path in paths { watches.remove(watcher, at: path) }
    }

    /// The user is done: the session is ended, and the nodes that go with it are deleted.
    mutating func close(at now: Instant) -> [Effect] {
        guard closingDeadline == nil else { return [] }
        let limit =
            if case .attached = phase { options.closingTimeout } else { options.closingTimeoutWithoutConnection }
        closingDeadline = now.advanced(by: limit)
        switch phase {
        case .closed: return []
        case .attached: return failPending(.closed) + end(at: now)
        case .idle: return shut()
        case .connecting, .handshaking, .authenticating, .ending: return session == nil ? disconnected() + shut() : []
        }
    }
}

extension SessionMachine {
    /// Time has passed.
    mutating func clockReached(_ now: Instant) -> [Effect] {
        if let closingDeadline, closingDeadline <= now {
            if case .closed = phase { return [] }
            return failPending(.closed) + disconnected() + shut()
        }
        var effects = giveUpIfSilent(at: now)
        switch phase {
        case .handshaking(_, let until) where until <= now,
            .authenticating(_, let until) where until <= now,
            .ending(_, let until) where until <= now:
            effects += disconnected() + attemptFailed(ConnectionFailure(.passing, "no answer in time"))
        case .attached: effects += keepAlive(at: now)
        case .idle, .connecting, .handshaking, .authenticating, .ending, .closed: break
        }
        return effects
    }

    /// Sends a ping if nothing else was sent for a while, and leaves a server that owes an answer for too long.
    private mutating func keepAlive(at now: Instant) -> [Effect] {
        if let owed = attachment.owedSince, owed.advanced(by: times.answerTimeout) <= now {
            let reason = "the server has not answered for \(times.answerTimeout.shortText)"
            return disconnected() + detach(reason)
        }
        guard attachment.mayPing, attachment.lastSent.advanced(by: times.pingInterval) <= now else { return [] }
        attachment.pings.append(now)
        attachment.lastSent = now
        return [.write(Self.bytes { ControlFrame.ping.write(below: options.chroot, into: &$0) })]
    }

    /// A session for which no server has answered for too long counts as expired for its user.
    private mutating func giveUpIfSilent(at now: Instant) -> [Effect] {
        guard let session, !session.isGivenUp, lastContact.advanced(by: session.times.givingUp) <= now else {
            return []
        }
        // An answer that is overdue for so long comes too late.
        guard case .attached = phase else { return giveUp() }
        return disconnected() + detach("the server has not answered for too long") + giveUp()
    }

    private mutating func giveUp() -> [Effect] {
        guard let id = session?.id else { return [] }
        session?.isGivenUp = true
        return forgetSession(id)
    }

    /// A session has expired for its user and all watchers.
    mutating func forgetSession(_ id: Int64) -> [Effect] {
        proof = nil
        lastZxid = 0
        watchesSince = nil
        return [.expired(sessionID: id)] + watches.removeAll().map { .notify($0, nil) }
    }

    /// Ends the present session on an open connection.
    mutating func end(at now: Instant) -> [Effect] {
        let number = xid.next()
        phase = .ending(xid: number, until: now.advanced(by: min(times.answerTimeout, options.closingTimeout)))
        let chroot = options.chroot
        return [.write(Self.bytes { Operation.closeSession.write(xid: number, below: chroot, into: &$0) })]
    }

    /// The connection that is open, or being opened, is closed.
    func disconnected() -> [Effect] { [.disconnect(connection: connection)] }

    /// The end of everything.
    mutating func shut() -> [Effect] {
        phase = .closed
        proof = nil
        return watches.removeAll().map { .notify($0, nil) } + [.closed]
    }

    /// Fails what waits for an answer.
    private func failPending(_ failure: RequestFailure) -> [Effect] {
        attachment.pending.map { .failed($0.submission.request, failure) }
    }

    mutating func connect() -> [Effect] {
        connection += 1
        phase = .connecting
        return [.connect(connection: connection)]
    }

    /// A server has confirmed the end of the session. Unless the user is done, it is asked for a new one on another
    /// connection.
    mutating func sessionEnded() -> [Effect] {
        session = nil
        guard closingDeadline == nil else { return shut() }
        connection += 1
        phase = .connecting
        return [.reconnect(connection: connection)]
    }

    /// The connection has ended, after its session was announced or not.
    mutating func detach(_ reason: String, denied: ConnectionFailure? = nil) -> [Effect] {
        let failed = failPending(.unanswered(reason))
        // A connection on which the credentials were never accepted has not been announced.
        let isUnproved = attachment.unprovedSince != nil
        let end: Effect = isUnproved ? .attemptFailed(denied ?? ConnectionFailure(.passing, reason)) : .detached(reason)
        return failed + [end] + connect()
    }

    /// The handshake has failed.
    mutating func attemptFailed(_ failure: ConnectionFailure) -> [Effect] {
        [.attemptFailed(failure)] + connect()
    }

    static func bytes(_ write: (inout ByteBuffer) -> Void) -> ByteBuffer {
        var bytes = ByteBuffer()
        write(&bytes)
        return bytes
    }
}
