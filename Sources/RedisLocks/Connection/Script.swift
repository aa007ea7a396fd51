/// A script that runs in the server, atomically.
final class Script: Equatable, Sendable {
    let name: String
    /// The Lua text.
    let source: String
    /// The SHA-1 of the text in hexadecimal, by which a server knows it.
    let sha1: String

    init(name: String, source: String, sha1: String) {
        (self.name, self.source, self.sha1) = (name, source, sha1)
    }

    static func == (lhs: Script, rhs: Script) -> Bool { lhs === rhs }

    /// The commands that a line of the script calls; the first line is 1.
    func commands(inLine number: Int) -> [String] {
        let lines = source.split(separator: "\n", omittingEmptySubsequences: false)
        guard lines.indices.contains(number - 1) else { return [] }
        let calls = lines[number - 1].split(separator: "call('", omittingEmptySubsequences: false).dropFirst()
        return calls.map { String($0.prefix { $0 != "'" }) }
    }
}
