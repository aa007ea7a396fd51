import DistributedLocks
import NetworkSupport

/// One line of the result of `dlock.run`. docs/internals/postgres-schema.md lists them.
enum Answer: Sendable {
    case granted(FencingToken)
    case queued(place: Int64, ahead: Int, Blocker, SeenHolders)
    indirect case busy(Contention)
    case limit(Int)
    case places(HeartbeatAnswer, seen: (tables: Int64, holders: SeenHolders)?)
    indirect case withdrawn(Contention)
    case changed(FencingToken)
    case forced([Holder])
    case spared([Holder])
    case status([LockStatus.Participant], tables: Int64?)
    case list([LockStatus])
    case note(LockNote)
    case connections(used: Int32, limit: Int32)
    case released, unknown, held, awaited, lost, replaced, refused, written, postponed, ok

    init(_ line: Substring) throws(MalformedAnswer) {
        var words = Words(line)
        switch try words.next() {
        case "granted": self = .granted(try words.token())
        case "released": self = .released
        case "held": self = .held
        case "queued":
            let (place, check, ahead): (Int64, _, Int32) = try (words.number(), words.check(), words.number())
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
                guard list.count < Words.maximumCount else { throw MalformedAnswer() }
                list.append(try LockStatus(words.name(), words.participants()))
            }
            self = .list(list)
        case "note":
            let time = UnixTime(microseconds: try words.number())
            self = .note(LockNote(bytes: words.isEmpty ? [] : try words.bytes(), storeTime: time))
        case "connections": self = try .connections(used: words.number(), limit: words.number())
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

/// A message for a client. Any role can send a notification, so only the nonce makes one more than a hint.
enum Message: Hashable, Sendable {
    case granted(OwnerID, FencingToken, nonce: Int64)
    case first(OwnerID)
    case revoked(OwnerID)
    case ended(OwnerID)
    case changed(LockName)

    init(_ line: Substring) throws(MalformedAnswer) {
        var words = Words(line)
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
    init(_ name: LockName, _ claims: [Participant]) {
        self.init(name: name, holders: claims.filter { $0.token != nil }, waiters: claims.filter { $0.token == nil })
    }
}
