/// Up to three records in one note. The format is in docs/internals/formats.md.
struct HistoryPage: Hashable, Sendable {
    static let capacity = 3

    /// Counts the pages of a lock.
    var number: UInt64 = 0
    /// The oldest first.
    var records: [HoldRecord] = []
}

extension HistoryPage {
    private static let header = FormatMark(word: "dlock-history ", version: 1)
    /// In bytes. Three such lines and the header fit into a note.
    private static let longestLine = 326
    private static let replacedWord = "replaced"

    /// Reads a note, and skips what is damaged; `nil` if only newer versions of this package read it.
    init?(_ bytes: [UInt8]) {
        let lines = bytes.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
        guard !Self.header.isOlder(than: lines.first ?? "") else { return nil }
        self.init()
        guard lines.count >= 2, lines[0] == Self.header.description, let number = UInt64(lines[1]) else { return }
        (self.number, records) = (number, lines.dropFirst(2).compactMap(Self.record).suffix(Self.capacity))
    }

    var bytes: [UInt8] {
        Array((["\(Self.header)", "\(number)"] + records.map(Self.line)).joined(separator: "\n").utf8)
    }

    /// Replaces a record, or removes it if `record` is `nil`. The start stays, and an end is never undone.
    ///
    /// - Returns: Whether the page had it.
    mutating func replace(_ id: UInt64, with record: HoldRecord?) -> Bool {
        guard let index = records.firstIndex(where: { $0.id == id }) else { return false }
        if let record {
            guard record.outcome != .running else { return true }
            (records[index].outcome, records[index].duration) = (record.outcome, record.duration)
            records[index].wasReplaced = record.wasReplaced
        } else {
            records.remove(at: index)
        }
        return true
    }

    /// The records of all pages, the oldest first. After a crash or a lost reply, one may be on two pages.
    static func merge(_ pages: [HistoryPage]) -> [HoldRecord] {
        var all = HistoryPage()
        for record in pages.sorted(by: { $0.number < $1.number }).flatMap(\.records)
        where !all.replace(record.id, with: record) {
            all.records.append(record)
        }
        return all.records
    }

    private static func line(_ record: HoldRecord) -> String {
        func milliseconds(_ time: Duration) -> String { "\(Int64(clamping: time.attoseconds / 1_000_000_000_000_000))" }
        let holder = record.holder
        let fields: [String?] = [
            String(record.id, radix: 16), String(record.owner, radix: 16), record.token.description,
            String(record.began.microseconds), record.waited.map(milliseconds), record.duration.map(milliseconds),
            word(record.outcome), holder.processID?.description, holder.sequence?.description,
            field(holder.host, limit: 64), field(holder.user, limit: 32), field(record.resource, limit: 48),
        ]
        let start = fields.map { ($0 ?? "") + "\t" }.joined()
        // Earlier versions ignore the fields after the label.
        var end = record.wasReplaced ? "\t" + replacedWord : ""
        let room = longestLine - start.utf8.count
        // A job is never replaced, and has no resource or sequence number, which leaves room for its slot. A damaged
        // record may have them all, and its label still needs room for the ellipsis.
        if let slot = record.slot { end = "\t\t" + field(slot, limit: min(64, room - "\t\t…".utf8.count)) }
        return start + field(holder.label, limit: room - end.utf8.count) + end
    }

    private static func field(_ text: String?, limit: Int) -> String {
        let bytes = (text ?? "").utf8.map { "\t\n".utf8.contains($0) ? UInt8(ascii: " ") : $0 }
        let text = String(decoding: bytes, as: UTF8.self)
        return bytes.count <= limit ? text : text.cut(to: limit - "…".utf8.count) + "…"
    }

    private static func word(_ outcome: HoldRecord.Outcome) -> String {
        switch outcome {
        case .running, .interrupted: ""
        case .ended(let code): "\(code)"
        case .lost: "lost"
        case .heldTooLong: "too-long"
        }
    }

    private static func record(_ line: String) -> HoldRecord? {
        let fields = line.utf8.split(separator: UInt8(ascii: "\t"), omittingEmptySubsequences: false).map(
            Substring.init
        )
        guard fields.count >= 13, let id = UInt64(fields[0], radix: 16), let owner = UInt64(fields[1], radix: 16),
            let token = UInt64(fields[2]), let began = Int64(fields[3])
        else { return nil }
        func text(_ index: Int) -> String? { fields[index].isEmpty ? nil : String(fields[index]) }
        func time(_ index: Int) -> Duration? { Int64(fields[index]).map { .milliseconds(max(0, $0)) } }
        var holder = Holder(host: text(9), processID: Int32(fields[7]), label: text(12))
        (holder.sequence, holder.user) = (UInt64(fields[8]), text(10))
        let named = [HoldRecord.Outcome.lost, .heldTooLong].first { word($0) == fields[6] }
        return HoldRecord(
            holder: holder,
            resource: text(11),
            slot: fields.count > 14 ? text(14) : nil,
            token: FencingToken(rawValue: token),
            waited: time(4),
            began: UnixTime(microseconds: began),
            duration: time(5),
            outcome: Int32(fields[6]).map { .ended(code: $0) } ?? named ?? .running,
            wasReplaced: fields.count > 13 && fields[13] == replacedWord,
            id: id,
            owner: owner
        )
    }
}
