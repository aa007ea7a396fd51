import DistributedLocks
import NetworkSupport

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// The state of one lock, which its Kubernetes Lease stores as text in the annotation `dlock/record`: the queue, the
/// note, and the observers. This file parses and prints that text; docs/internals/kubernetes-protocol.md has the
/// format.
///
/// Clients of different versions share a Lease. So unknown lines and words are written back unchanged, and a newer
/// format or damaged text is refused, not overwritten.
struct Annotation: Hashable, Sendable {
    /// A small value that is stored beside the lock, and until when it is kept.
    struct Note: Hashable, Sendable {
        let bytes: [UInt8]
        let until: UnixTime
    }

    static let key = "dlock/record"
    static let maximumClaims = 256
    /// Half of what Kubernetes allows for all annotations, so that releases and notes always fit.
    static let maximumClaimBytes = 128 * 1_024

    var name: LockName
    var record = LockRecord()
    /// The number and time of the last write. The number makes each write differ: the server would not give an
    /// unchanged object a new version.
    var lastWrite = RecordEntry.Stamp(write: 0, time: nil)
    /// The `holderIdentity` that this package wrote last. If `spec` has another one, another program has changed it.
    var identity: String?
    var note: Note?
    /// The clients that get a watch event for each change, and until when.
    var observers: [UInt64: UnixTime] = [:]
    /// The lines that newer versions have added.
    var unknown: [String] = []

    /// Whether the claims exceed a limit. Percent-encoding turns each byte of a label or host into at most three.
    var isOverfull: Bool {
        let texts = record.entries.reduce(0) {
            $0 + ($1.holder.label?.utf8.count ?? 0) + ($1.holder.host?.utf8.count ?? 0)
        }
        return record.entries.count > Self.maximumClaims || texts * 3 > Self.maximumClaimBytes
    }
}

/// Why a Lease cannot be used. The raw value continues a message that begins with the Lease's name.
enum LeaseProblem: String, Error {
    case damaged = "has a damaged annotation dlock/record; remove that when no client uses the lock"
    case newer = "was written by a newer version of this package; upgrade this program"
    case otherName = "belongs to another lock; use another name"
    case malformed = "is not a Lease with a uid and a numeric resourceVersion; check the server's address"
}

extension Annotation {
    private static let header = FormatMark(word: "dlock-record ", version: 1)

    init(parsing text: String) throws(LeaseProblem) {
        let lines = text.utf8.split(separator: UInt8(ascii: "\n")).map(Substring.init)
        guard !Self.header.isOlder(than: lines.first ?? "") else { throw .newer }
        guard lines.count >= 2, lines[0] == Self.header.description else { throw .damaged }
        var head = Words(lines[1])
        guard let name = try? LockName(bytes: head.bytes()) else { throw .damaged }
        self.init(name: name)
        (lastWrite, record.lastToken, identity) = (try head.stamp(), try head.token(), try head.text())
        for line in lines.dropFirst(2) {
            var words = Words(line)
            switch try words.next({ $0 }) {
            case "claim": record.entries.append(try words.entry())
            case "revoked": record.revoked.append(try words.next { OwnerID($0) })
            case "note": note = Note(bytes: try words.bytes(), until: try words.time())
            case "observer":
                let client = try words.client()
                observers[client] = try words.time()
            default: unknown.append(String(line))
            }
        }
        guard record.waiters.allSatisfy({ $0.state == .waiting }),
            Set(record.entries.map(\.owner)).count == record.entries.count
        else { throw .damaged }
    }

    /// The stored form. A foreign holder is left out, since it is derived from `spec` on each read.
    var text: String {
        func word(_ text: String?) -> String { text.map { "=" + PercentCoding.encode($0, also: "/:,") } ?? "-" }
        func word(_ time: UnixTime?) -> String { time?.microseconds.description ?? "-" }
        func word(_ bytes: [UInt8]) -> String { Data(bytes).base64EncodedString() }
        func words(_ stamp: RecordEntry.Stamp) -> String { "\(stamp.write) \(word(stamp.time))" }
        var lines = ["\(Self.header)", "\(word(name.bytes)) \(words(lastWrite)) \(record.lastToken) \(word(identity))"]
        for entry in record.entries where entry.state != .foreign {
            let holder = entry.holder
            let fields: [String] = [
                "claim", entry.owner.description, entry.mode.word, entry.state.rawValue,
                String(entry.client, radix: 16),
                String(entry.place), words(entry.stamp), String(entry.lifetime.expiryMilliseconds),
                entry.token.description,
                word(holder.waitingSince), word(holder.heldSince), holder.processID?.description ?? "-",
                word(holder.host), word(holder.label),
            ]
            lines.append((fields + entry.unknown).joined(separator: " "))
        }
        lines += record.revoked.map { "revoked \($0)" }
        lines += observers.map { "observer \(String($0, radix: 16)) \(word($1))" }.sorted()
        if let note { lines.append("note \(word(note.bytes)) \(word(note.until))") }
        return (lines + unknown).joined(separator: "\n")
    }
}

/// Reads the words of a line, one by one. Times and durations are bounded, so that later sums cannot overflow.
private struct Words {
    private var rest: ArraySlice<Substring>

    init(_ line: Substring) { rest = line.utf8.split(separator: UInt8(ascii: " ")).map(Substring.init)[...] }

    mutating func next<Value>(_ read: (Substring) -> Value?) throws(LeaseProblem) -> Value {
        guard let value = rest.popFirst().flatMap(read) else { throw .damaged }
        return value
    }

    /// Reads a word for which `-` means absent.
    mutating func optional<Value>(_ read: (Substring) -> Value?) throws(LeaseProblem) -> Value? {
        try next { $0 == "-" ? .some(nil) : read($0).map(Optional.some) }
    }

    private static func number(_ word: Substring) -> Int64? {
        Int64(word).flatMap { $0.magnitude < 1 << 60 ? $0 : nil }
    }

    mutating func client() throws(LeaseProblem) -> UInt64 { try next { UInt64($0, radix: 16) } }
    mutating func time() throws(LeaseProblem) -> UnixTime { UnixTime(microseconds: try next(Self.number)) }
    mutating func text() throws(LeaseProblem) -> String? { try optional { PercentCoding.decode($0.dropFirst()) } }

    mutating func bytes() throws(LeaseProblem) -> [UInt8] {
        try next { Data(base64Encoded: String($0)).flatMap { $0.isEmpty ? nil : Array($0) } }
    }

    mutating func token() throws(LeaseProblem) -> FencingToken {
        FencingToken(rawValue: try next { Int64($0).flatMap(UInt64.init(exactly:)) })
    }

    mutating func stamp() throws(LeaseProblem) -> RecordEntry.Stamp {
        .init(write: try next { UInt64($0) }, time: try optional(Self.number).map(UnixTime.init(microseconds:)))
    }

    mutating func entry() throws(LeaseProblem) -> RecordEntry {
        var entry = RecordEntry(try next { OwnerID($0) }, try next { LockMode(word: $0) }, Holder())
        entry.state = try next { $0 == "foreign" ? nil : RecordEntry.State(rawValue: String($0)) }
        (entry.client, entry.place, entry.stamp) = (try client(), try next(Self.number), try stamp())
        entry.lifetime = .milliseconds(Duration.milliseconds(max(0, try next(Self.number))).expiryMilliseconds)
        entry.token = try token()
        entry.holder.waitingSince = try optional { Int64($0) }.map(UnixTime.init(microseconds:))
        entry.holder.heldSince = try optional { Int64($0) }.map(UnixTime.init(microseconds:))
        (entry.holder.processID, entry.holder.host, entry.holder.label) = (
            try optional { Int32($0) }, try text(), try text()
        )
        entry.unknown = rest.map(String.init)
        return entry
    }
}
