import SystemCLibrary

/// A missing program that an existing file needs in order to run. The system reports "no such file" in that case, which
/// would mislead the user, so `dlock` names what is really missing.
enum MissingInterpreter: Sendable, Hashable {
    /// The interpreter that the `#!` line of a script names.
    case ofScript(ByteString)
    /// The loader of a program that was made for another system.
    case loader

    /// Diagnoses an `exec` that has failed with `ENOENT`. `candidates` are the paths that the search in `PATH` tries,
    /// and the first executable one decides. `nil` if there is none: then the command itself is missing.
    init?(candidates: [ByteString]) {
        for path in candidates {
            guard let beginning = Self.beginning(of: path) else { continue }
            guard beginning.starts(with: Array("#!".utf8)) else {
                self = .loader
                return
            }
            let blanks: [UInt8] = [UInt8(ascii: " "), UInt8(ascii: "\t")]
            let line = beginning.dropFirst(2).drop(while: blanks.contains).prefix { $0 != UInt8(ascii: "\n") }
            self = .ofScript(ByteString(line.prefix { !blanks.contains($0) }))
            return
        }
        return nil
    }

    /// The first bytes of a file that may be executed.
    private static func beginning(of path: ByteString) -> [UInt8]? {
        let name = path.bytes.map(CChar.init(bitPattern:)) + [0]
        guard access(name, X_OK) == 0 else { return nil }
        let file = open(name, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { return nil }
        defer { close(file) }
        // The kernel reads this many bytes to find the interpreter.
        var bytes = [UInt8](repeating: 0, count: 256)
        let count = bytes.withUnsafeMutableBytes { read(file, $0.baseAddress, $0.count) }
        return count > 0 ? Array(bytes.prefix(count)) : nil
    }
}

extension MissingInterpreter: CustomStringConvertible {
    var description: String {
        switch self {
        case .ofScript(let program) where program.bytes.last == UInt8(ascii: "\r"):
            "it has Windows line endings (CRLF), so its interpreter would be \"\(program.text)\""
        case .ofScript(let program): "its interpreter \"\(program.text)\" was not found"
        case .loader: "it was built for another system, whose loader was not found"
        }
    }
}
