/// The offsets of a time zone from UTC. Times count seconds since 1970.
struct ZoneRules: Hashable, Sendable {
    /// A time during which the offset does not change.
    struct Span: Hashable, Sendable {
        /// When it begins; `Int64.min` for the first one.
        let start: Int64
        /// The seconds by which local time is ahead of UTC.
        let offset: Int64
    }

    /// In their order; the first begins at `Int64.min`.
    private let spans: [Span]
    /// The offsets from the last span on.
    private let rule: ZoneRule?

    static let utc = ZoneRules(spans: [Span(start: .min, offset: 0)], rule: nil)

    func span(at time: Int64) -> Span {
        let index = spans.lastIndex { $0.start <= time } ?? 0
        guard index == spans.count - 1, let span = rule?.span(at: time) else { return spans[index] }
        return Span(start: max(span.start, spans[index].start), offset: span.offset)
    }

    /// The seconds by which local time is ahead of UTC.
    func offset(at time: UnixTime) -> Int64 {
        span(at: time.microseconds.floored(by: 1_000_000)).offset
    }

    /// The first time in a range at which the zone's clocks show `local` or later; `nil` if there is none.
    func firstTime(reachingLocal local: Int64, in range: ClosedRange<Int64>) -> Int64? {
        var first: Int64?
        var last = range.upperBound
        // Backwards, since a span knows only its start.
        while true {
            let span = span(at: last)
            let candidate = max(local - span.offset, span.start, range.lowerBound)
            if candidate <= last { first = candidate }
            guard span.start > range.lowerBound else { return first }
            last = span.start - 1
        }
    }
}

extension ZoneRules {
    /// Reads a TZif file of version 2 or later (https://www.rfc-editor.org/rfc/rfc9636); `nil` if it is damaged, or
    /// counts leap seconds, which Unix time does not.
    init?(tzif bytes: [UInt8]) {
        var reader = Reader(rest: bytes[...])
        // The first block has 32-bit times, for old readers.
        guard let old = reader.header(), reader.take(old.length(timeSize: 4)) != nil,
            let header = reader.header(), header.leaps == 0,
            var block = reader.take(header.length(timeSize: 8)).map(Reader.init(rest:))
        else { return nil }
        let times = (0..<header.times).map { _ in Int64(truncatingIfNeeded: block.number(8)) }
        let types = (0..<header.times).map { _ in Int(block.number(1)) }
        // A type has its offset, and two bytes that only matter for its name.
        let offsets = (0..<header.types).map { _ in Int64(Int32(truncatingIfNeeded: block.number(6) >> 16)) }
        let footer = reader.rest.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        guard let first = offsets.first, offsets.allSatisfy({ abs($0) < 2 * CivilDate.secondsPerDay }),
            types.allSatisfy(offsets.indices.contains), zip([.min] + times, times).allSatisfy(<),
            footer.count >= 3, footer[0].isEmpty
        else { return nil }
        spans = [Span(start: .min, offset: first)] + zip(times, types).map { Span(start: $0, offset: offsets[$1]) }
        rule = ZoneRule(footer[1])
        guard rule != nil || footer[1].isEmpty else { return nil }
    }

    private struct Header {
        let flags: Int
        let leaps: Int
        let times: Int
        let types: Int
        let characters: Int

        /// The bytes of the block that follows.
        func length(timeSize: Int) -> Int {
            times * (timeSize + 1) + types * 6 + characters + leaps * (timeSize + 4) + flags
        }
    }

    private struct Reader {
        var rest: ArraySlice<UInt8>

        mutating func take(_ count: Int) -> ArraySlice<UInt8>? {
            guard count <= rest.count else { return nil }
            defer { rest = rest.dropFirst(count) }
            return rest.prefix(count)
        }

        /// A big-endian number; zero beyond the end.
        mutating func number(_ size: Int) -> UInt64 { take(size)?.reduce(0) { $0 << 8 | UInt64($1) } ?? 0 }

        mutating func header() -> Header? {
            guard rest.count >= 44, take(20)?.starts(with: "TZif".utf8) == true else { return nil }
            let counts = (0..<6).map { _ in Int(min(number(4), 1 << 20)) }
            return Header(
                flags: counts[0] + counts[1],
                leaps: counts[2],
                times: counts[3],
                types: counts[4],
                characters: counts[5]
            )
        }
    }
}
