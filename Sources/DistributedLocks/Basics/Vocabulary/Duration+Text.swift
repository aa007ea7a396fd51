extension Duration {
    /// The duration in seconds, as a floating-point number.
    package var seconds: Double {
        let (seconds, attoseconds) = components
        return Double(seconds) + Double(attoseconds) * 1e-18
    }

    /// Whole microseconds, rounded towards zero.
    package var wholeMicroseconds: Int64 { Int64(clamping: attoseconds / 1_000_000_000_000) }

    /// For people: `850 ms`, `4.2 s`, `75 s`; whole minutes, hours and days as such: `5 min`, `3 h`, `1 d`.
    package var shortText: String {
        if self < .zero { return "-" + (.zero - self).shortText }
        let milliseconds = (seconds * 1_000).rounded()
        if milliseconds < 1_000 { return "\(Int(milliseconds)) ms" }
        // A duration that means "for ever" may be longer than an integer holds.
        let tenths = Int(min((seconds * 10).rounded(), 1e18))
        for (unit, length) in [("d", 86_400), ("h", 3_600), ("min", 60)] where tenths >= 1_200 {
            if tenths.isMultiple(of: length * 10) { return "\(tenths / 10 / length) \(unit)" }
        }
        return tenths % 10 == 0 || tenths >= 1_000 ? "\(tenths / 10) s" : "\(tenths / 10).\(tenths % 10) s"
    }

    /// As ``shortText``, but short times have two decimals: `0.21 ms`.
    package var fineText: String {
        guard self >= .zero, self < .milliseconds(10) else { return shortText }
        let hundredths = (wholeMicroseconds + 5) / 10
        return "\(hundredths / 100).\(String(hundredths % 100 + 100).dropFirst()) ms"
    }

    /// How long something has gone on, in whole units, for people: `12 s`, `5 min`, `3 h`, `2 d`.
    package var ageText: String {
        let whole = max(0, components.seconds)
        return switch whole {
        case ..<120: "\(whole) s"
        case ..<7_200: "\(whole / 60) min"
        case ..<172_800: "\(whole / 3_600) h"
        default: "\(whole / 86_400) d"
        }
    }

    /// Reads a duration as people write it (``WrittenDuration``); `nil` if the text is no duration, or one that is too
    /// long.
    package init?(written text: String) {
        guard case .duration(let duration) = WrittenDuration(text) else { return nil }
        self = duration
    }

    /// As ``init(written:)`` reads it, exact to the nanosecond: `5s`, `1500ms`, `0.000001ms`.
    package var writtenText: String {
        let (seconds, attoseconds) = components
        let nanoseconds = attoseconds / 1_000_000_000
        if nanoseconds == 0 { return "\(seconds)s" }
        let (milliseconds, rest) = (seconds * 1_000 + nanoseconds / 1_000_000, nanoseconds % 1_000_000)
        return rest == 0 ? "\(milliseconds)ms" : "\(milliseconds).\(String(rest + 1_000_000).dropFirst())ms"
    }
}
