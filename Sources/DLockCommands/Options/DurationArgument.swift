import ArgumentParser
import DistributedLocks

/// Durations on the command line, see `WrittenDuration`. The error for another text lists the valid forms.
enum DurationArgument {
    static func read(_ text: String) throws -> Duration {
        try read(text, forms: "a duration is written 500ms, 30s, 5m, 2h or 1d; a bare number counts seconds")
    }

    /// Reads a duration, or `never`, which is `nil`.
    static func readLimit(_ text: String) throws -> Duration? {
        let forms =
            "a limit is written 500ms, 30s, 5m, 2h or 1d, or never; a bare number counts seconds, and 0 means at once"
        return text == "never" ? nil : try read(text, forms: forms)
    }

    private static func read(_ text: String, forms: String) throws -> Duration {
        switch WrittenDuration(text) {
        case .duration(let duration): return duration
        case .tooLong: throw ValidationError("it is longer than ten years (3650d), the longest duration")
        case .malformed: throw ValidationError(forms)
        }
    }
}
