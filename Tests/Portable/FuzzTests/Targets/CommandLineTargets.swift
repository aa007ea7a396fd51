import DistributedLocks
import NetworkSupport

@testable import DLockCommands

extension FuzzTarget {
    /// Durations as people write them, and percent-encoded texts.
    static let durations = FuzzTarget(name: "durations") { bytes in
        var input = Input(bytes)
        let text = input.text
        if let duration = Duration(written: text) {
            try require(duration >= .zero, "a duration is not negative")
            try require(duration <= .seconds(10 * 365 * 86_400), "a duration has at most ten years")
            try require(Duration(written: duration.writtenText) == duration, "a duration is written as it was")
            try require(!duration.shortText.isEmpty && !duration.ageText.isEmpty, "a duration has a text for people")
            try require((try? DurationArgument.read(text)) == duration, "an argument is read in the same way")
        }
        let limit = try? [DurationArgument.readLimit(text)]
        try require(
            (limit != nil) == (text == "never" || Duration(written: text) != nil),
            "a limit is a duration, or never"
        )
        if !bytes.contains(0), let whole = String(validating: bytes, as: UTF8.self) {
            try require(PercentCoding.decode(PercentCoding.encode(whole)) == whole, "an encoded text is decoded")
        }
        if let decoded = PercentCoding.decode(text) {
            try require(PercentCoding.decode(PercentCoding.encode(decoded)) == decoded, "a decoded text is encoded")
        }
        let nanoseconds: Int64 = input.number()
        let exact = Duration.nanoseconds(nanoseconds & .max >> 5)
        try require(Duration(written: exact.writtenText) == exact, "any duration is written exactly")
        _ = (Duration.milliseconds(nanoseconds).shortText, Duration.milliseconds(nanoseconds).ageText)
    }

    /// The arguments of `dlock run`, with zero bytes between, and texts of others on a terminal.
    static let commandLine = FuzzTarget(name: "command-line") { bytes in
        let words = Input(bytes).parts(atMost: 12)
        for word in words {
            let text = ForeignText.encode(word)
            try require(ForeignText.decode(text) == word, "a word that is no text passes through the parser")
            try require(
                printable(text).unicodeScalars.allSatisfy { !isControl($0) },
                "what is printed has no control characters"
            )
        }
        let arguments = words.map { ByteString($0) }
        for verb in [Invocation.Verb.run, .lead] {
            guard let run = try? Invocation.read(arguments, verb) else { continue }
            let end = (run.leases.isEmpty ? [ByteString(run.name.bytes)] : []) + run.words
            try require(
                arguments.suffix(end.count).elementsEqual(end),
                "the name and the command are the last words, unchanged"
            )
            try require(!run.commandBytes.isEmpty, "a command has words")
        }
    }
}
