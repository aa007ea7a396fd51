import DistributedLocks
import NetworkSupport

/// The server's answer to one ``Request``: a parsed line of the result of the stored procedure `dlock.run`.
///
/// A line is a keyword and its values, separated by spaces; docs/internals/postgres-schema.md lists them. A line that
/// cannot be parsed throws ``MalformedAnswer``, and never traps. The caller checks that the answer fits its request.
enum Answer: Sendable {
    case granted(FencingToken)
    /// The claim waits. `place` is its sort key in the queue, with which it can rejoin; `ahead` counts earlier waiters.
    case queued(place: Int64, ahead: Int, Blocker, SeenHolders)
    /// The lock is not free, and the request was not to wait.
    indirect case busy(Contention)
    /// The name is in use as a semaphore with this other number of permits.
    case limit(Int)
    /// The answer to a heartbeat. `seen` is what the next heartbeat sends back, so that the server can detect a
    /// restore.
    case places(HeartbeatAnswer, seen: (tables: Int64, holders: SeenHolders)?)
    /// A release has removed a waiter from the queue.
    indirect case withdrawn(Contention)
    /// The holder has the requested mode, with this token.
    case changed(FencingToken)
    /// A forced release has ended these holders.
    case forced([Holder])
    /// No holder has met the condition of a forced release; these hold the lock.
    case spared([Holder])
    /// The holders and waiters. A watch also gets the tables' mark, which changes when they are replaced.
    case status([LockStatus.Participant], tables: Int64?)
    case list([LockStatus])
    case note(LockNote)
    case connections(used: Int32, limit: Int32)
    /// A position in the log, and the slot of a standby that has not reached it.
    case standbys(position: Int64, behind: String?)
    /// The answers without a value. A renewal gets `held`, `awaited` (held, and another claim waits), `lost`, or
    /// `replaced` (lost, and the tables were replaced). A `postponed` status did not fit into its batch's reply.
    case released, unknown, held, awaited, lost, replaced, refused, written, postponed, ok

    /// Whether a note, a renewal or a release has taken effect.
    var confirmsWrite: Bool {
        switch self {
        case .written, .held, .awaited, .released: true
        default: false
        }
    }

    init(_ line: Substring) throws(MalformedAnswer) {
        var words = WordReader(line)
        switch try words.next() {
        case "granted": self = .granted(try words.token())
        case "released": self = .released
        case "held": self = .held
        case "queued":
            let (place, check, ahead): (Int64, _, Int32) = try (words.number(), words.duration(), words.number())
            let holders = try words.participants()
            let blocker = Blocker(handsOver: true, remaining: check, holders: holders.map { $0.holder })
            self = .queued(place: place, ahead: Int(ahead), blocker, SeenHolders(holders))
        case "busy": self = .busy(try words.contention())
        case "limit": self = .limit(try words.number())
        case "places":
            self = try .places(words.heartbeat(), seen: words.isEmpty ? nil : (words.number(), words.seenHolders()))
        case "withdrawn": self = .withdrawn(try words.contention())
        case "changed": self = .changed(try words.token())
        case "forced": self = .forced(try words.participants().map(\.holder))
        case "spared": self = .spared(try words.participants().map(\.holder))
        case "status": self = try .status(words.participants(), tables: words.seenTables())
        case "list":
            var list: [LockStatus] = []
            while !words.isEmpty {
                guard list.count < WordReader.maximumCount else { throw MalformedAnswer() }
                list.append(try LockStatus(words.name(), words.participants()))
            }
            self = .list(list)
        case "note":
            let time = UnixTime(microseconds: try words.number())
            self = .note(LockNote(bytes: words.isEmpty ? [] : try words.bytes(), storeTime: time))
        case "connections": self = try .connections(used: words.number(), limit: words.number())
        case "standbys": self = try .standbys(position: words.number(), behind: words.isEmpty ? nil : "\(words.next())")
        case "replaced": self = .replaced
        case "unknown": self = .unknown
        case "awaited": self = .awaited
        case "lost": self = .lost
        case "refused": self = .refused
        case "written": self = .written
        case "postponed": self = .postponed
        case "ok": self = .ok
        default: throw MalformedAnswer()
        }
    }
}

/// A message from the server to a client. It arrives as a notification, or as a line after the answers of a batch.
///
/// Any role can send a notification, so a message is only a hint to ask the server. The exception is a grant with the
/// nonce of the waiter's last confirmed request.
enum Message: Hashable, Sendable {
    /// The lock was handed to a waiter.
    case granted(OwnerID, FencingToken, nonce: Int64)
    /// A waiter is first in the queue, and should send a heartbeat.
    case first(OwnerID)
    /// A holder was released by force.
    case revoked(OwnerID)
    /// Another client has released a holder.
    case ended(OwnerID)
    /// The holders of a watched name have changed.
    case changed(LockName)

    init(_ line: Substring) throws(MalformedAnswer) {
        var words = WordReader(line)
        switch try words.next() {
        case "granted": self = try .granted(words.owner(), words.token(), nonce: words.number())
        case "first": self = .first(try words.owner())
        case "ended": self = .ended(try words.owner())
        case "revoked": self = .revoked(try words.owner())
        case "changed": self = .changed(try words.name())
        default: throw MalformedAnswer()
        }
    }
}

/// An answer that cannot be read, or that does not fit its request.
struct MalformedAnswer: Error {}

extension LockStatus {
    /// Splits the claims of a status into holders, which have a token, and waiters.
    init(_ name: LockName, _ claims: [Participant]) {
        self.init(name: name, holders: claims.filter { $0.token != nil }, waiters: claims.filter { $0.token == nil })
    }
}
