import Synchronization

/// A script that runs in the server, atomically.
final class Script: Equatable, Sendable {
    let name: String
    /// The SHA-1 of the text in hexadecimal, by which a server knows it.
    let sha1: String
    private let makeSource: @Sendable () -> String
    private let cachedSource = Mutex<String?>(nil)

    init(name: String, sha1: String, makeSource: @escaping @Sendable () -> String) {
        self.name = name
        self.sha1 = sha1
        self.makeSource = makeSource
    }

    /// The Lua text. It is made on demand, since most processes meet a server that knows it.
    var source: String {
        cachedSource.withLock { cached in
            let source = cached ?? makeSource()
            cached = source
            return source
        }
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
