import ArgumentParser
import DistributedLocks

/// Reads a command line of `dlock run` or `dlock lead`: options as getopt(3) reads them, the name of the lock, and the
/// command.
///
/// The parser of arguments takes as long as everything else that `dlock` does together, and cannot read words that are
/// not UTF-8. It only writes the help.
struct OptionReader {
    /// The word before the options.
    enum Verb: String, Sendable {
        case run
        case lead

        /// The options that the command has.
        var options: [RunOption] { self == .run ? RunOption.ofRun : RunOption.ofLead }
    }

    /// An option that the parser of arguments has for every command, for example `--help`.
    struct ParserOption: Error {
        let text: String

        fileprivate init?(_ text: String) {
            guard ["-h", "--help", "--help-hidden", "--version", "--experimental-dump-help"].contains(text) else {
                return nil
            }
            self.text = text
        }
    }

    private let verb: Verb
    private var given: [(option: RunOption, value: String)] = []
    private var swallowed: (option: String, by: String)?

    /// Reads the words after the verb.
    ///
    /// - Parameters:
    ///   - arguments: The words.
    ///   - verb: The verb.
    /// - Returns: The request.
    /// - Throws: `ValidationError`, or ``ParserOption``.
    static func read(_ arguments: some Collection<ByteString>, _ verb: Verb = .run) throws -> Invocation {
        var words = arguments[...]
        var line = OptionReader(verb: verb)
        var hasDashes = false
        while let word = words.first, word.bytes.first == UInt8(ascii: "-"), word.bytes.count > 1 {
            words = words.dropFirst()
            hasDashes = word == "--"
            if hasDashes { break }
            if let option = try line.take(ForeignText.encode(word.bytes)) {
                guard let value = words.popFirst() else { throw ValidationError("missing value for \(text(option))") }
                line.given.append((option, ForeignText.encode(value.bytes)))
                if let other = line.knownOption(in: value.text) { line.swallowed = (other, option.name) }
            }
            // A shell splits `--lease $leases` into several words.
            while line.given.last?.option.name == RunOption.lease.name, let next = words.first?.text,
                DetachedLease(next) != nil
            {
                line.given.append((.lease, next))
                words = words.dropFirst()
            }
        }
        let hasLease = line.given.contains { $0.option.name == RunOption.lease.name }
        do {
            let request = try hasLease ? line.step(Array(words), hasDashes) : line.named(Array(words), hasDashes)
            try request.validate()
            return request
        } catch let error as LockError {
            throw ValidationError(error.description)
        }
    }

    /// The request of a line whose words after the options begin with the name of the lock.
    private func named(_ words: [ByteString], _ hasDashes: Bool) throws -> Invocation {
        guard let name = words.first else {
            throw ValidationError("no lock was named: dlock \(verb.rawValue) NAME -- COMMAND")
        }
        var request = try Invocation(name: LockName(bytes: name.bytes), words: Array(words.dropFirst()), verb: verb)
        request.nameFollowsDashes = hasDashes
        try apply(to: &request)
        return request
    }

    /// The request of a line with `--lease`, which has no name.
    private func step(_ words: [ByteString], _ hasDashes: Bool) throws -> Invocation {
        if let other = given.first(where: { given in !RunOption.ofStep.contains { $0.name == given.option.name } }) {
            throw ValidationError("--lease and --\(other.option.name) contradict each other: the lock is held already")
        }
        guard hasDashes || words.dropFirst().first != "--" else {
            throw ValidationError("--lease replaces the name: dlock run --lease LEASE -- COMMAND")
        }
        let command = (hasDashes && !words.isEmpty ? ["--"] : []) + words
        // The name is a placeholder until the options have been read.
        var request = try Invocation(name: LockName("lease"), words: command, verb: verb)
        try apply(to: &request)
        request.leases = LeaseArgument.unique(request.leases)
        if let first = request.leases.first {
            request.name = HeldResource.all(in: request.leases).first { $0.lease == first }?.entry.name ?? first.name
        }
        return request
    }

    /// The option in a word like `-n`, `--shared` or `--store=URL`, with its dashes.
    private func knownOption(in word: String) -> String? {
        let name = String(word.prefix { $0 != "=" })
        let isKnown = verb.options.contains { option in
            name == "--\(option.name)" || option.letters.contains { word == "-\($0)" }
        }
        return isKnown ? name : nil
    }

    private func apply(to request: inout Invocation) throws {
        request.swallowed = swallowed
        for (option, value) in given {
            do {
                try option.take(value, &request)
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
    private mutating func take(_ word: String) throws -> RunOption? {
        try word.hasPrefix("--") ? takeLong(word) : takeLetters(word)
    }

    // By scalars, not characters: a combining sign at the beginning of a value makes one character with the sign before
    // it.

    private mutating func takeLong(_ word: String) throws -> RunOption? {
        let scalars = word.unicodeScalars.dropFirst(2)
        let end = scalars.firstIndex(of: "=")
        let name = String(scalars[..<(end ?? scalars.endIndex)])
        let value = end.map { String(scalars[scalars.index(after: $0)...]) }
        guard let option = verb.options.first(where: { $0.name == name }) else { throw unknown("--\(name)") }
        if option.value != nil, value == nil { return option }
        guard option.value != nil || value == nil else { throw ValidationError("--\(option.name) takes no value") }
        given.append((option, value ?? ""))
        return nil
    }

    /// Takes `-qn`, `-w`, `-w10s` or `-qw10s`.
    private mutating func takeLetters(_ word: String) throws -> RunOption? {
        var letters = word.unicodeScalars.dropFirst()
        // A long option with one dash is a mistake: `-wait` does not wait for `ait`.
        if letters.count > 1, verb.options.contains(where: { $0.name == String(letters) }) { throw unknown(word) }
        while let letter = letters.popFirst() {
            guard let option = verb.options.first(where: { $0.letters.contains(Character(letter)) }) else {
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
        if let hint = OptionHint.text(for: word ?? option, of: verb.rawValue) {
            return ValidationError("unknown option '\(option)'; \(hint)")
        }
        let name = String((word ?? option).drop { $0 == "-" })
        let guess = name.count > 1 ? Spelling.nearest(to: name, among: verb.options.map(\.name)) : nil
        return ValidationError(
            "unknown option '\(printable(option))'" + (guess.map { ". Did you mean '--\($0)'?" } ?? "")
        )
    }

    private static func text(_ option: RunOption) -> String { "'--\(option.name) <\(option.value ?? "")>'" }
}
