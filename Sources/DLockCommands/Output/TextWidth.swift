/// Texts in lines of a certain width, in the layout of the help.
enum TextWidth {
    /// Where the explanations begin in the help of the argument parser.
    private static let explanationColumn = 26

    /// The width of a text: that of the terminal, but from 40 to 100 columns, which people read well.
    ///
    /// - Parameter descriptor: What the text is written to.
    /// - Returns: 80 without a terminal, unless the variable COLUMNS says more or less.
    static func columns(_ descriptor: Int32) -> Int {
        let given = EnvironmentVariable.text(of: "COLUMNS").flatMap { Int($0) }
        return min(max(given ?? ScreenSize(of: descriptor)?.columns ?? 80, 40), 100)
    }

    /// Lines for a term and its explanation, as the help shows an option.
    static func entry(_ term: String, _ explanation: String, columns: Int) -> [String] {
        let indent = String(repeating: " ", count: explanationColumn)
        let label = wrap(term, to: columns - 2).map { "  \($0)" }
        let text = wrap(explanation, to: columns - explanationColumn).map { indent + $0 }
        guard label.count == 1, label[0].count < explanationColumn else { return label + text }
        let firstLine = "\(label[0])\(text[0].dropFirst(label[0].count))"
        return [firstLine] + Array(text.dropFirst())
    }

    /// The lines of a text, broken at blanks; a word that is longer than a line is broken before a bracket, or
    /// anywhere.
    static func wrap(_ text: String, to columns: Int) -> [String] {
        var lines = [""]
        for word in text.split(separator: " ") {
            var separator = " "
            for part in word.count > columns ? parts(word).flatMap({ pieces($0, columns) }) : [word] {
                let line = lines[lines.count - 1]
                if line.isEmpty {
                    lines[lines.count - 1] = String(part)
                } else if line.count + separator.count + part.count <= columns {
                    lines[lines.count - 1] += separator + part
                } else {
                    lines.append(String(part))
                }
                separator = ""
            }
        }
        return lines
    }

    private static func pieces(_ word: Substring, _ length: Int) -> [Substring] {
        stride(from: 0, to: word.count, by: max(1, length)).map { word.dropFirst($0).prefix(max(1, length)) }
    }

    /// A word, cut before each opening bracket that is in no other one.
    private static func parts(_ word: Substring) -> [Substring] {
        var (parts, start, depth) = ([Substring](), word.startIndex, 0)
        for index in word.indices {
            if word[index] == "[" {
                if depth == 0, index > start {
                    parts.append(word[start..<index])
                    start = index
                }
                depth += 1
            } else if word[index] == "]" {
                depth -= 1
            }
        }
        return parts + [word[start...]]
    }
}
