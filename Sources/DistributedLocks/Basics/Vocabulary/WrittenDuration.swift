/// A duration as people write it: `500ms`, `30s`, `5m`, `2h`, `1d`, `1w`, `1.5h`, `90 sec`, `1h30m`; a bare number
/// counts seconds.
///
/// Exact to the nanosecond.
package enum WrittenDuration: Hashable, Sendable {
    case duration(Duration)
    /// A duration of more than ten years.
    case tooLong
    /// No duration.
    case malformed

    private static let longest = 10 * 365 * 86_400 * 1_000_000_000 as Int64

    /// Reads a text.
    package init(_ text: String) {
        var rest = text.withoutUnseenEnds.utf8[...]
        var (total, lastUnit) = (0 as Int64, Int64.max)
        repeat {
            let number = Self.take(from: &rest) { $0 == UInt8(ascii: ".") || (0x30...0x39).contains($0) }
            _ = Self.take(from: &rest) { $0 == UInt8(ascii: " ") }
            let word = Self.take(from: &rest) { (UInt8(ascii: "a")...UInt8(ascii: "z")).contains($0) }
            _ = Self.take(from: &rest) { $0 == UInt8(ascii: " ") }
            // A bare number stands alone: `1h30` may be meant in two ways. The units of several parts fall, as in
            // `1h30m`.
            guard !word.isEmpty || (rest.isEmpty && lastUnit == .max), let unit = Self.nanoseconds(of: Substring(word)),
                unit < lastUnit, let part = Self.multiply(number, by: unit)
            else {
                self = .malformed
                return
            }
            lastUnit = unit
            total = total.saturatingAdd(part)
        } while !rest.isEmpty
        self = total <= Self.longest ? .duration(.nanoseconds(total)) : .tooLong
    }

    private static func take(
        from text: inout Substring.UTF8View.SubSequence,
        while isPart: (UInt8) -> Bool
    ) -> Substring.UTF8View.SubSequence {
        let part = text.prefix(while: isPart)
        text = text[part.endIndex...]
        return part
    }

    private static func nanoseconds(of unit: Substring) -> Int64? {
        switch unit {
        case "ms", "msec", "msecs", "millisecond", "milliseconds": 1_000_000
        case "", "s", "sec", "secs", "second", "seconds": 1_000_000_000
        case "m", "min", "mins", "minute", "minutes": 60_000_000_000
        case "h", "hr", "hrs", "hour", "hours": 3_600_000_000_000
        case "d", "day", "days": 86_400_000_000_000
        case "w", "week", "weeks": 604_800_000_000_000
        default: nil
        }
    }

    /// Decimal arithmetic, since binary fractions of a second are not exact. A value that is too large becomes the
    /// largest number.
    private static func multiply(_ number: some Collection<UInt8>, by unit: Int64) -> Int64? {
        let parts = number.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.count <= 2, number.count > parts.count - 1 else { return nil }
        let whole = parts[0].reduce(0 as Int64) {
            $0.saturatingMultiply(by: 10).saturatingAdd(Int64($1 - UInt8(ascii: "0")))
        }
        var (fraction, place) = (0 as Int64, unit)
        for digit in parts.count == 2 ? parts[1] : parts[0].prefix(0) {
            // Parts of a nanosecond are dropped.
            fraction += place / 10 * Int64(digit - UInt8(ascii: "0"))
            place /= 10
        }
        return whole.saturatingMultiply(by: unit).saturatingAdd(fraction)
    }
}

extension Int64 {
    /// The sum of two numbers that are not negative, or the largest number.
    fileprivate func saturatingAdd(_ other: Int64) -> Int64 {
        let (sum, overflow) = addingReportingOverflow(other)
        return overflow ? .max : sum
    }

    /// The product of two numbers that are not negative, or the largest number.
    fileprivate func saturatingMultiply(by other: Int64) -> Int64 {
        let (product, overflow) = multipliedReportingOverflow(by: other)
        return overflow ? .max : product
    }
}
