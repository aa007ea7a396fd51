/// The runs that a lock remembers. This type defines the mark of a slot.
///
/// The holder of the lock marks a slot, in the step that checks the holder: when the work begins if it runs at most
/// once, else when it has succeeded. *Begun is not done*:
///
/// | the note says | the run |
/// |---|---|
/// | `owner`, which still holds the lock | is under way |
/// | `owner`, which no longer holds the lock | was interrupted: its outcome is not known |
/// | `ended` and `exit` | has ended, with this code; 0 for success |
/// | none of these | has begun: earlier versions of this package recorded no more |
///
/// The note is text in lines. docs/internals/formats.md describes its format, for programs in other languages.
/// Readers ignore lines with other words. A format that older versions must not read gets another number.
struct OnceNote: Hashable, Sendable {
    /// An earlier slot that had its run.
    struct EarlierSlot: Hashable, Sendable {
        let digest: UInt64
        /// When its run began, in whole seconds.
        let began: UnixTime
        let hasSucceeded: Bool

        /// What is known of its run.
        func run(in slot: OnceSlot) -> OnceRun {
            var run = OnceRun(slot: slot, began: began, holder: Holder())
            run.isInterrupted = !hasSucceeded
            return run
        }
    }

    /// The last run.
    var run: OnceRun
    /// When the period of the last run ends; `nil` for a named slot, and in the marks of 0.5.0 and earlier.
    var periodEnd: UnixTime?
    /// The hold under which the last run was begun; `nil` once its end is noted.
    var owner: OwnerID?
    /// The latest first.
    private(set) var earlier: [EarlierSlot]

    /// The number of earlier slots that the mark has. They fit into a note even with the longest texts.
    static let mostEarlier = 12

    /// The note of a run that follows those of another note.
    init(_ run: OnceRun, after last: OnceNote?) {
        self.run = run
        earlier = last?.earlier ?? []
        // An earlier slot is remembered unless the new mark covers it. A mark of a wrong clock is dropped.
        guard let last, !run.slot.covers(last.run.slot), !last.run.isFarAhead(of: run.began) else { return }
        earlier.insert(EarlierSlot(last.run), at: 0)
        earlier.removeLast(max(0, earlier.count - Self.mostEarlier))
    }

    /// The period of the last run, if the mark has its end.
    var period: JobPeriod? {
        guard case .period(let start) = run.slot, let periodEnd, start < periodEnd else { return nil }
        return JobPeriod(start: start, end: periodEnd)
    }

    /// Whether the last run began after the end of its period, as that of a service can.
    var isLate: Bool { period.map { run.began >= $0.end } ?? false }

    /// When the last run began. For a late one it is the last instant of its period, so that it uses up no other one.
    var beganInPeriod: UnixTime {
        guard let period, isLate else { return run.began }
        return UnixTime(microseconds: period.end.microseconds - 1)
    }

    /// Whether the period of the last run is about as long as `other`, as far as the mark shows.
    func mayHaveLength(of other: JobPeriod) -> Bool { period?.isAboutAsLong(as: other) ?? true }

    /// Whether the next slot displaces one, so that a ``SlotArchive`` may have further ones.
    var isFull: Bool { earlier.count >= Self.mostEarlier }

    /// The earlier slot of `former` for which this note, its successor, has no room.
    func slot(displacedFrom former: OnceNote) -> EarlierSlot? {
        guard let oldest = former.earlier.last, oldest.digest != run.slot.digest else { return nil }
        return earlier.contains { $0.digest == oldest.digest } ? nil : oldest
    }

    /// The run that a slot had before the last run.
    func earlierRun(in slot: OnceSlot) -> OnceRun? {
        let digest = slot.digest
        return earlier.first { $0.digest == digest }?.run(in: slot)
    }
}

// MARK: - The text

extension OnceNote {
    private static let header = FormatMark(word: "dlock-once ", version: 1)
    /// Longer texts of a holder are cut, so that a note always has room for them.
    private static let longestText = 128

    /// Reads a note; `nil` if it is not that of a run.
    init?(_ bytes: [UInt8]) {
        guard let text = String(validating: bytes, as: UTF8.self) else { return nil }
        let lines = text.utf8.split(separator: UInt8(ascii: "\n")).map(Substring.init)
        guard lines.first.map(String.init) == Self.header.description else { return nil }
        var (slot, began, holder) = (OnceSlot?.none, UnixTime?.none, Holder())
        var (ended, code) = (UnixTime?.none, 0 as Int32)
        var (offset, isPast) = (Int32?.none, false)
        (owner, earlier) = (nil, [])
        for line in lines.dropFirst() {
            let word = Substring(line.utf8.prefix { $0 != UInt8(ascii: " ") })
            let value = String(Substring(line.utf8.dropFirst(word.utf8.count + 1)))
            switch word {
            case "period": slot = Int64(value).map { .period(UnixTime(microseconds: $0)) }
            case "period-end": periodEnd = Int64(value).map { UnixTime(microseconds: $0) }
            case "offset": offset = Int32(value)
            case "past": isPast = true
            case "slot": slot = .named(value)
            case "began": began = Int64(value).map { UnixTime(microseconds: $0) }
            case "host": holder.host = value
            case "pid": holder.processID = Int32(value)
            case "label": holder.label = value
            case "owner": owner = OwnerID(value)
            case "ended": ended = Int64(value).map { UnixTime(microseconds: $0) }
            case "exit": code = Int32(value) ?? 1
            case "earlier":
                earlier = value.utf8.split(separator: UInt8(ascii: " ")).compactMap { EarlierSlot(Substring($0)) }
            default: continue
            }
        }
        guard let slot, let began else { return nil }
        run = OnceRun(slot: slot, began: began, holder: holder)
        run.end = ended.map { OnceRun.End(time: $0, code: code) }
        run.isInterrupted = owner != nil
        run.secondsFromUTC = Int64(offset ?? 0)
        run.isOfPastPeriod = isPast
    }

    /// Whether a note is in a format that only newer versions of this package read.
    static func isNewer(_ bytes: [UInt8]) -> Bool {
        header.isOlder(than: String(decoding: bytes.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self))
    }

    /// The text of the note.
    var bytes: [UInt8] {
        var lines = [Self.header.description, run.slot.line, "began \(run.began.microseconds)"]
        if let periodEnd { lines.append("period-end \(periodEnd.microseconds)") }
        if run.secondsFromUTC != 0 { lines.append("offset \(run.secondsFromUTC)") }
        if run.isOfPastPeriod { lines.append("past") }
        if let host = run.holder.host { lines.append("host \(Self.line(host))") }
        if let processID = run.holder.processID { lines.append("pid \(processID)") }
        if let label = run.holder.label { lines.append("label \(Self.line(label))") }
        if let owner { lines.append("owner \(owner)") }
        if let end = run.end { lines += ["ended \(end.time.microseconds)", "exit \(end.code)"] }
        if !earlier.isEmpty { lines.append("earlier \(earlier.map(\.description).joined(separator: " "))") }
        return Array(lines.joined(separator: "\n").utf8)
    }

    /// A text of a holder as a part of one line.
    private static func line(_ text: String) -> String {
        let bytes = text.utf8.prefix(longestText).map { $0 == UInt8(ascii: "\n") ? UInt8(ascii: " ") : $0 }
        return String(decoding: bytes, as: UTF8.self)
    }
}

extension OnceNote.EarlierSlot: CustomStringConvertible {
    init(_ run: OnceRun) {
        let began = UnixTime(microseconds: run.began.microseconds / 1_000_000 * 1_000_000)
        self.init(digest: run.slot.digest, began: began, hasSucceeded: run.hasSucceeded)
    }

    init?(_ text: Substring) {
        let hasSucceeded = !text.hasSuffix("!")
        let parts = (hasSucceeded ? text : text.dropLast()).split(separator: ":")
        guard parts.count == 2, let digest = UInt64(parts[0], radix: 16), let seconds = Int64(parts[1]) else {
            return nil
        }
        let (microseconds, overflow) = seconds.multipliedReportingOverflow(by: 1_000_000)
        guard !overflow else { return nil }
        self.init(digest: digest, began: UnixTime(microseconds: microseconds), hasSucceeded: hasSucceeded)
    }

    var description: String {
        "\(String(digest, radix: 16)):\(began.microseconds / 1_000_000)\(hasSucceeded ? "" : "!")"
    }
}

extension OnceSlot {
    /// The line that names the slot in a note.
    fileprivate var line: String {
        switch self {
        case .period(let start): "period \(start.microseconds)"
        case .named(let name): "slot \(name)"
        }
    }

    /// The lower 48 bits of the digest of that line.
    var digest: UInt64 { line.utf8.digest & 0xFFFF_FFFF_FFFF }
}
