/// The line of `dlock run -c`.
enum ShellLine {
    private static let blanks = Set(" \t\n".utf8)
    private static let signs = Set("_-+./".utf8)

    /// The first program of a line, after `cd FOLDER &&` and `exec`.
    ///
    /// - Returns: `nil` if only a shell can tell. Quotes and assignments are never read, since they may hold a secret.
    static func firstProgram(of line: ByteString) -> [UInt8]? {
        var words = line.bytes.split(whereSeparator: blanks.contains).map { Array($0) }[...]
        let start = Array(words.prefix(3))
        if start.count == 3, start[0] == Array("cd".utf8), isPlain(start[1]), start[2] == Array("&&".utf8) {
            words.removeFirst(3)
        }
        if words.first == Array("exec".utf8) { words.removeFirst() }
        guard var program = words.first else { return nil }
        if program.last == UInt8(ascii: ";") { program.removeLast() }
        return isPlain(program) ? program : nil
    }

    private static func isPlain(_ word: [UInt8]) -> Bool {
        word.allSatisfy { byte in
            let character = Character(Unicode.Scalar(byte))
            return signs.contains(byte) || character.isASCII && (character.isLetter || character.isNumber)
        }
    }
}
