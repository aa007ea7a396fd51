import ArgumentParser
import DistributedLocks

/// Reads the options at the beginning of a command line, as getopt(3) does.
///
/// ArgumentParser takes as long as everything else that `dlock` does together, and cannot read words that are not
/// UTF-8. For the commands that use this reader, ArgumentParser only writes the help and the completions.
struct OptionReader<Arguments: Sendable> {
    typealias Option = CommandOption<Arguments>

    private let command: String
    private let options: [Option]
    /// The options in the order of the command line. A flag has an empty value.
    private(set) var given: [(option: Option, value: String)] = []
    /// The words after the options.
    private(set) var operands: [ByteString] = []
    /// Whether `--` has ended the options.
    private(set) var hasDashes = false
    /// The values that were words of their own, and not written `--option=VALUE`, by the names of their options.
    private(set) var separateValues: [String: String] = [:]

    /// Reads the words after the name of a command.
    ///
    /// - Parameters:
    ///   - arguments: The words.
    ///   - command: The name, for messages.
    ///   - options: The options that the command has.
    ///   - isFurtherValue: Whether a word is one more value of the option before it.
    /// - Throws: `ValidationError`, or ``ParserOption``.
    init(
        _ arguments: some Collection<ByteString>,
        of command: String,
        options: [Option],
        isFurtherValue: (ByteString, Option) -> Bool = { _, _ in false }
    ) throws {
        self.command = command
        self.options = options
        var words = arguments[...]
        while let word = words.first, word.bytes.first == UInt8(ascii: "-"), word.bytes.count > 1 {
            words = words.dropFirst()
            hasDashes = word == "--"
            if hasDashes { break }
            if let option = try take(ForeignText.encode(word.bytes)) {
                guard let value = words.popFirst() else {
                    throw ValidationError("missing value for \(Self.text(option))")
                }
                try refuseOption(in: value.text, asValueOf: option)
                given.append((option, ForeignText.encode(value.bytes)))
                separateValues[option.name] = value.text
            }
            while let option = given.last?.option, let next = words.first, isFurtherValue(next, option) {
                given.append((option, next.text))
                words = words.dropFirst()
            }
        }
        operands = Array(words)
    }

    /// Refuses a value like `-n`, `--shared` or `--store=URL`. In `--label $EMPTY --shared` the shell drops the empty
    /// word, so the label would be "--shared", and the lock exclusive.
    private func refuseOption(in word: String, asValueOf taker: Option) throws {
        let name = String(word.prefix { $0 != "=" })
        let isKnown = options.contains { option in
            name == "--\(option.name)" || option.letters.contains { word == "-\($0)" }
        }
        guard isKnown else { return }
        throw ValidationError(
            """
            \(name) would be the value of --\(taker.name); is a variable between them empty? If the value is right, \
            write --\(taker.name)=VALUE
            """
        )
    }

    /// Stores the values. Throws `ValidationError`, or `LockError` for a bad name.
    func apply(to arguments: inout Arguments) throws {
        for (option, value) in given {
            do {
                try option.take(value, &arguments)
            } catch let error as ValidationError {
                throw ValidationError(
                    "the value '\(printable(value))' is invalid for \(Self.text(option)): \(error.message)"
                )
            }
        }
    }

    /// Takes a word with one option, or with several letters.
    ///
    /// - Returns: The option whose value is the next word, if there is one.
    private mutating func take(_ word: String) throws -> Option? {
        try word.hasPrefix("--") ? takeLong(word) : takeLetters(word)
    }

    // The two functions below read Unicode scalars, not characters: a combining mark at the start of a value would form
    // one character with the `=` or the letter before it.

    private mutating func takeLong(_ word: String) throws -> Option? {
        let scalars = word.unicodeScalars.dropFirst(2)
        let end = scalars.firstIndex(of: "=")
        let name = String(scalars[..<(end ?? scalars.endIndex)])
        let value = end.map { String(scalars[scalars.index(after: $0)...]) }
        guard let option = options.first(where: { $0.name == name }) else { throw unknown("--\(name)") }
        if option.value != nil, value == nil { return option }
        guard option.value != nil || value == nil else { throw ValidationError("--\(option.name) takes no value") }
        given.append((option, value ?? ""))
        return nil
    }

    /// Takes `-qn`, `-w`, `-w10s` or `-qw10s`.
    private mutating func takeLetters(_ word: String) throws -> Option? {
        var letters = word.unicodeScalars.dropFirst()
        // A long option with one dash is a mistake: `-wait` does not wait for `ait`.
        if letters.count > 1, options.contains(where: { $0.name == String(letters) }) { throw unknown(word) }
        while let letter = letters.popFirst() {
            guard let option = options.first(where: { $0.letters.contains(Character(letter)) }) else {
                throw unknown("-\(letter)", in: word)
            }
            if option.value != nil {
                if letters.isEmpty { return option }
                given.append((option, String(letters)))
                return nil
            }
            given.append((option, ""))
        }
        return nil
    }

    /// The error for an unknown option, with the one that may be meant by the whole word.
    private func unknown(_ option: String, in word: String? = nil) -> any Error {
        if let option = ParserOption(option) { return option }
        if let hint = OptionHint.text(for: word ?? option, of: command) {
            return ValidationError("unknown option '\(option)'; \(hint)")
        }
        let name = String((word ?? option).drop { $0 == "-" })
        let guess = name.count > 1 ? Spelling.nearest(to: name, among: options.map(\.name)) : nil
        return ValidationError(
            "unknown option '\(printable(option))'" + (guess.map { ". Did you mean '--\($0)'?" } ?? "")
        )
    }

    private static func text(_ option: Option) -> String { "'--\(option.name) <\(option.value ?? "")>'" }
}
