/// The line of `dlock run -c`.
enum ShellLine {
    /// Commands that only prepare the work.
    private static let preparations: Set<Substring> = ["cd", "set", "umask", ".", "source"]
    /// Words before a program.
    private static let prefixes: Set<Substring> = ["exec", "time"]
    /// Words of the shell, after which only a shell can find the program.
    private static let keywords: Set<Substring> = ["if", "for", "while", "until", "case", "export", "trap", "eval"]

    /// The first program of a line, after such commands as `cd /srv &&` and `set -e;`.
    ///
    /// - Returns: `nil` if only a shell can tell. Nothing after a quote or an assignment is read: it may be a secret.
    static func firstProgram(of line: String) -> Substring? {
        for command in line.replacing("&&", with: ";").split(whereSeparator: { $0 == ";" || $0.isNewline }) {
            let words = command.split(whereSeparator: \.isWhitespace).drop(while: prefixes.contains)
            guard let first = words.first else { continue }
            if preparations.contains(first) {
                guard words.allSatisfy(isPlain) else { return nil }
                continue
            }
            return isPlain(first) && !keywords.contains(first) && !first.hasPrefix("-") ? first : nil
        }
        return nil
    }

    private static func isPlain(_ word: Substring) -> Bool {
        word.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "_-+./~".contains($0)) }
    }
}
