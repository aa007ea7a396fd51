import ArgumentParser
import DistributedLocks

/// Mistakes in the command line that the parser of arguments does not explain.
extension DLock {
    /// Refuses a command that does not exist, and options before the command.
    ///
    /// - Parameter words: The command line.
    /// - Throws: `ValidationError` with the command that may be meant.
    static func checkCommand(_ words: [String]) throws {
        let commands = configuration.subcommands.compactMap { $0.configuration.commandName } + ["help"]
        guard let first = words.first else { return }
        if first.utf8.first == UInt8(ascii: "-") {
            guard !isForRoot(first) else { return }
            throw ValidationError(explainOptionFirst(words, commands))
        }
        guard let word = first == "help" ? words.dropFirst().first : first, word.utf8.first != UInt8(ascii: "-"),
            !commands.contains(word)
        else { return }
        let guess = suggestion(Spelling.nearest(to: word, among: commands))
        throw ValidationError(
            "there is no command '\(printable(word))'"
                + (guess.isEmpty ? "; the commands are \(commands.joined(separator: ", ")). \(runAdvice)" : guess)
        )
    }

    /// The parser's text for a mistake, with the arguments that it repeats made safe.
    ///
    /// - Parameters:
    ///   - text: The message with the usage.
    ///   - message: The message alone.
    ///   - words: The command line.
    /// - Returns: What to print.
    static func explain(_ text: String, message: String, words: [String]) -> String {
        guard !message.isEmpty, text.utf8.starts(with: (_errorPrefix + message).utf8) else { return lowercased(text) }
        let usage = Substring(text.utf8.dropFirst((_errorPrefix + message).utf8.count))
        let masked = masking(words, in: message)
        // The parser writes a list of values on several lines.
        let hasForeignLines = words.contains { $0.utf8.contains(UInt8(ascii: "\n")) }
        let lines = hasForeignLines ? [masked[...]] : masked.split(separator: "\n")
        var shown = lines.map { printable(String($0)) }.joined(separator: "\n")
        if message.lowercased().contains("unexpected argument"), !words.contains(where: { $0.hasPrefix("--store") }),
            message.contains("://") || message.contains("'/")
        {
            shown += "; a store is named with --store"
        }
        if let hint = hint(forUnknownOptionIn: message, words) { shown = hint }
        return lowercased(_errorPrefix + shown) + usage
    }

    /// A message about the command line, without the arguments that may hold a password: a store in the wrong place.
    static func masking(_ words: [String], in message: String) -> String {
        let values = words.map { word in
            word.hasPrefix("--") ? String(word.unicodeScalars.drop { $0 != "=" }.dropFirst()) : word
        }
        // Shorter words hold no password, and could be a part of the message's own text.
        let secrets = values.filter { $0.utf8.count > 4 && mayHoldSecret($0) }.sorted { $0.utf8.count > $1.utf8.count }
        return secrets.reduce(message) { message, secret in
            let quoted = String(printable(secret).debugDescription.dropFirst().dropLast())
            return [secret, printable(secret), quoted, String(secret.debugDescription.dropFirst().dropLast())]
                .reduce(message) { $0.replacing($1, with: "…") }
        }
    }

    /// The parser's message, in lower case at its beginning as the messages of `dlock` itself.
    static func lowercased(_ message: String) -> String {
        guard message.hasPrefix(_errorPrefix) else { return message }
        let text = message.dropFirst(_errorPrefix.count)
        // An abbreviation stays as it is.
        guard text.dropFirst().first?.isLowercase == true else { return message }
        return "\(_errorPrefix)\(text.prefix(1).lowercased())\(text.dropFirst())"
    }

    /// The message for a command line that begins with an option.
    private static func explainOptionFirst(_ words: [String], _ commands: [String]) -> String {
        let option = printable(name(ofOption: words[0]))
        if let command = command(after: words, among: commands) {
            return "options go after the command: dlock \(command) \(option) ..."
        }
        if runOption(words[0]) != nil { return "'\(option)' needs a command before it. \(runAdvice)" }
        let nearest = Spelling.nearest(to: String(option.drop { $0 == "-" }), among: ["help", "version"])
        let guess = ["-v", "-V"].contains(option) ? "version" : nearest
        return "unknown option '\(option)'" + (guess.map { suggestion("--\($0)") } ?? ". \(runAdvice)")
    }

    /// The first word that is neither an option nor its value, if that is a command.
    private static func command(after words: [String], among commands: [String]) -> String? {
        var rest = words[...]
        while let word = rest.popFirst(), word != "--" {
            guard word.hasPrefix("-") else { return commands.contains(word) ? word : nil }
            let hasOwnValue = word.hasPrefix("--") ? word.contains("=") : word.count > 2
            if runOption(word)?.value != nil, !hasOwnValue { rest = rest.dropFirst() }
        }
        return nil
    }

    /// The option of `dlock run` that a word such as `-w`, `-w5` or `--wait=5` begins with.
    private static func runOption(_ word: String) -> RunOption? {
        RunOption.ofRun.first { option in
            name(ofOption: word) == "--\(option.name)" || option.letters.contains { word.hasPrefix("-\($0)") }
        }
    }

    private static let runAdvice = "To hold a lock, use: dlock run [OPTIONS] NAME -- COMMAND"

    /// A better text for the parser's message, if that is about an option of another program.
    private static func hint(forUnknownOptionIn message: String, _ words: [String]) -> String? {
        guard let command = words.first else { return nil }
        for option in words.map(name(ofOption:)) where message.hasPrefix("Unknown option '\(option)'") {
            return OptionHint.text(for: option, of: command).map { "unknown option '\(option)'; \($0)" }
        }
        return nil
    }

    private static func suggestion(_ guess: String?) -> String { guess.map { ". Did you mean '\($0)'?" } ?? "" }

    /// An option without its value, which may be a secret.
    private static func name(ofOption option: String) -> String { String(option.prefix { $0 != "=" }) }

    /// Whether an option before the command means something: help, the version, and completions.
    private static func isForRoot(_ option: String) -> Bool {
        let options = [
            "-h", "--help", "--help-hidden", "--version", "--generate-completion-script", "--experimental-dump-help",
        ]
        return option == "--" || option.hasPrefix("---") || options.contains(name(ofOption: option))
    }
}
