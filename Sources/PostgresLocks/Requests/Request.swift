import DistributedLocks
import NetworkSupport

/// One request to the stored procedure `dlock.run`, encoded as a JSON object. A batch is an array of these.
///
/// The JSON is written directly, without an encoder. That is safe because all bytes from users (names, hosts, labels
/// and notes) are written in hexadecimal, so nothing needs escaping. docs/internals/postgres-schema.md lists the
/// fields.
struct Request: Sendable {
    enum Operation: String {
        case acquire, heartbeat, release, renew, mode, force, status, watch, list, note, mail, reconnect
        case park, connections, standbys
        case writeNote = "write-note"
    }

    /// How long the server keeps a watch: the request to be notified of the next change of a lock.
    static let watchTime = Duration.seconds(60)

    let operation: Operation
    let name: LockName?
    /// The JSON object without its closing brace, so that fields can be appended.
    private var fields: [UInt8] = []
    private var isPostponable = false
    /// Whether it is an acquire that has to queue behind any holder, and does so.
    private(set) var waitsExclusively = false

    init(_ operation: Operation, _ name: LockName? = nil) {
        (self.operation, self.name) = (operation, name)
        fields.reserveCapacity(400)
        append(#"{"op":""#, operation.rawValue, "\"")
        add("name", bytes: name?.bytes)
        // Asks the server to name the process whose guarded transaction keeps an ended claim in place.
        if [.acquire, .status, .watch, .list, .force].contains(operation) { add("guards", true) }
    }

    /// A request about a claim. `time` is limited to the range from 1 ms to ten years.
    init(_ operation: Operation, _ claim: LockClaim, for time: Duration? = nil) {
        self.init(operation, claim.name)
        add(claim.owner)
        add("ms", time.map { max(1, $0.expiryMilliseconds) })
    }

    /// An acquire, or one waiter of a heartbeat. `sent` makes the nonce of this request unique.
    init(acquire claimant: Claimant, mayWait: Bool, sent: LeaseClock.Instant) {
        self.init(.acquire, claimant.claim, for: claimant.ttl)
        add("mode", claimant.claim.mode.number)
        add("wait", mayWait)
        waitsExclusively = mayWait && claimant.claim.mode == .exclusive
        add("place", claimant.queuedAt == 0 ? nil : claimant.queuedAt)
        add("nonce", claimant.nonce(sent: sent))
        add("host", bytes: claimant.holder.host?.utf8.prefix(255))
        add("pid", claimant.holder.processID)
        add("label", bytes: claimant.holder.label?.utf8)
        add("asked", claimant.holder.waitingSince?.microseconds)
    }

    init(heartbeat name: LockName, _ waiters: [Request]) {
        self.init(.heartbeat, name)
        add("waiters", Self.array(waiters))
        // A token of 0 asks for the last token of the name.
        add("token", 0)
    }

    init(change claim: LockClaim, to mode: LockMode) {
        self.init(.mode, claim)
        add("mode", mode.number)
    }

    init(force name: LockName, _ condition: HolderCondition) {
        self.init(.force, name)
        switch condition {
        case .any: break
        case .owner(let owner): add(owner)
        case .token(let token): add("token", Int64(clamping: token.rawValue))
        }
    }

    init(watch name: LockName) {
        self.init(.watch, name)
        add("ms", Self.watchTime.milliseconds)
    }

    init(note: [UInt8], under claim: LockClaim, for time: Duration) {
        self.init(.writeNote, claim, for: time)
        add("note", bytes: note)
    }

    /// Asks for a standby that has not reached a position in the log; by default its present end.
    init(standbysAt position: Int64?) {
        self.init(.standbys)
        add("place", position)
    }

    /// Adds the fields that count for a whole batch: the client's restart grace, and the tables that it has used.
    mutating func openBatch(grace: Duration?, knownTables: Int64?) {
        add("grace", grace?.expiryMilliseconds ?? 0)
        add("knew", knownTables)
    }

    /// Asks whether standbys have yet to get this write; see ``ServerMark/hasStandbys``.
    func kept() -> Request {
        var request = self
        request.add("keep", true)
        return request
    }

    /// Adds what the client last saw: the tables' mark, which changes when they are replaced, and the holders ahead of
    /// it. From these the server can tell that a restore or a failover has lost a holder.
    func seen(in tables: Int64?, behind holders: SeenHolders? = nil) -> Request {
        var request = self
        request.add("tables", tables)
        request.add("lease", holders?.longestLease.map { max($0, .zero).expiryMilliseconds })
        request.add("token", holders?.token.map { Int64(clamping: $0.rawValue) })
        return request
    }

    /// Lets a status share a batch. The server may then answer `postponed`, if earlier statuses have filled the reply.
    func postponable() -> Request {
        var request = self
        request.isPostponable = true
        request.add("wait", true)
        return request
    }

    /// The answer of a database without the schema; `nil` if the request needs the schema.
    func answerWithoutSchema(at time: UnixTime) -> String? {
        switch operation {
        case .acquire, .heartbeat: nil
        case .release: "unknown"
        case .renew: "replaced"
        case .mode, .writeNote: "lost"
        case .force: "forced"
        case .status, .watch: "status"
        case .list: "list"
        case .note: "note \(time.microseconds)"
        case .mail, .reconnect: "ok"
        case .park, .connections, .standbys: "refused"
        }
    }

    /// Whether the request needs a batch of its own, since it or its answer can be large.
    var mustBeSentAlone: Bool {
        switch operation {
        case .status, .watch: !isPostponable
        case .list, .force: true
        default: fields.count > 8_192
        }
    }

    /// Whether a retry after a lost reply gets the answer that was lost. A second release, for one, would find nothing.
    var isRepeatable: Bool { ![.acquire, .release, .force].contains(operation) }

    /// The JSON array of at least one request.
    static func array(_ requests: [Request]) -> String {
        var bytes: [UInt8] = []
        for request in requests {
            bytes.append(UInt8(ascii: bytes.isEmpty ? "[" : ","))
            bytes += request.fields
            bytes.append(UInt8(ascii: "}"))
        }
        return String(decoding: bytes, as: UTF8.self) + "]"
    }

    private mutating func add(_ owner: OwnerID) { append(",\"owner\":\"", owner.description, "\"") }

    /// Bytes from users travel as hexadecimal text, so that they need no escaping, and do not depend on the database's
    /// encoding.
    private mutating func add(_ name: String, bytes: (some Sequence<UInt8>)?) {
        if let bytes { append(",\"", name, #"":"\\x"#, String(hex: bytes), "\"") }
    }

    private mutating func add(_ name: String, _ value: (some CustomStringConvertible)?) {
        if let value { append(",\"", name, "\":", value.description) }
    }

    private mutating func append(_ parts: String...) {
        for var part in parts { part.withUTF8 { fields += $0 } }
    }
}

extension Claimant {
    /// The nonce of the request that is sent at `sent`. The message about a grant repeats the last nonce that the
    /// server got. So a late message about an earlier grant, which has expired, does not match, and starts no lease.
    func nonce(sent: LeaseClock.Instant) -> Int64 {
        Int64(bitPattern: nonce) ^ Int64(truncatingIfNeeded: sent.offset.attoseconds / 1_000_000_000)
    }
}

extension LockMode {
    /// The mode in `dlock.claims`.
    fileprivate var number: Int {
        switch self {
        case .exclusive: 0
        case .shared: -1
        case .permit(let limit): limit
        }
    }
}
