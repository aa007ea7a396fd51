package import DistributedLocks
import SystemCLibrary

extension Password {
    /// How much of a password file is read, in bytes. The access tokens of cloud providers have several thousand.
    package static let maximumLength = 65_536

    /// Finds the password that a URL gives or names.
    ///
    /// - Parameters:
    ///   - written: The password in the URL itself.
    ///   - file: The file that the URL names.
    ///   - variable: The environment variable that the URL names.
    ///   - fallback: The environment variable that counts if the URL names no password.
    ///   - environment: Looks environment variables up; those of this process if `nil`.
    /// - Returns: The password; `nil` if there is none.
    /// - Throws: `LockError.invalid` if there is more than one, or none where one was named.
    package static func find(
        written: String?,
        file: String?,
        variable: String?,
        fallback: String?,
        environment: ((String) -> String?)?
    ) throws(LockError) -> Password? {
        let environment = environment ?? processVariable
        guard [written, file, variable].count(where: { $0 != nil }) <= 1 else {
            throw .invalid("give one password: in the URL, by password-file, or by password-env")
        }
        if let written { return Password(written, source: .given) }
        if let file { return Password(try firstLine(of: file), source: .file(file)) }
        if let variable {
            guard let text = value(of: variable, environment) else {
                // `password-env=$SECRET` gives the password in place of the name.
                let isName =
                    variable.first?.isNumber == false
                    && variable.allSatisfy { $0.isUppercase || $0.isNumber || $0 == "_" }
                let shown = isName ? " \(variable), named by password-env," : " that password-env names"
                throw .invalid("the environment variable\(shown) is not set, or empty")
            }
            return Password(text, source: .variable(variable))
        }
        guard let fallback, let text = value(of: fallback, environment) else { return nil }
        return Password(text, source: .fallback(fallback))
    }

    /// The password as it is now: a file and an environment variable are read anew. A variable that the process has
    /// taken out of its environment counts as unchanged.
    ///
    /// - Parameter environment: Looks environment variables up; those of this process if left out.
    /// - Returns: The password.
    /// - Throws: `LockError.invalid` if the file cannot be used now; also for a provider, which ``Reconnector`` asks.
    package func current(
        environment: (String) -> String? = processVariable
    ) throws(LockError) -> String {
        switch source {
        case .given: text
        case .file(let path): try Self.firstLine(of: path)
        case .variable(let name), .fallback(let name): Self.value(of: name, environment) ?? text
        case .provider: throw .invalid("the password closure has not been asked")
        }
    }

    /// Checks the result of a provider.
    ///
    /// - Throws: `LockError.invalid`, without the text.
    static func provided(_ result: String) throws(LockError) -> Password {
        let bytes = result.utf8.withoutMarkAndLineEnds
        guard (1...maximumLength).contains(bytes.count), !bytes.contains(0) else {
            throw .invalid("the password closure must return 1 to \(maximumLength) bytes, and no zero byte")
        }
        return Password(String(Substring(bytes)), source: .given)
    }

    /// The password in an environment variable, without the line ends that a command may have written behind it; `nil`
    /// if there is none.
    private static func value(of variable: String, _ environment: (String) -> String?) -> String? {
        guard let value = environment(variable) else { return nil }
        let text = value.utf8.withoutMarkAndLineEnds
        return text.isEmpty ? nil : String(Substring(text))
    }

    /// The first line of a password file.
    ///
    /// - Throws: `LockError.invalid`, with the path and never with the contents of the file.
    package static func firstLine(of path: String) throws(LockError) -> String {
        let what = "the password file (password-file)"
        // `password-file=$SECRET` gives the password in place of the path.
        guard path.isAbsolutePath || path.hasPrefix("./") || access(path, F_OK) == 0 else {
            throw .invalid("cannot open \(what): there is no such file in the current folder; write its absolute path")
        }
        let bytes = try SmallFile(path, what: what, protection: .secret).read(atMost: maximumLength)
        let line = bytes.prefix { $0 != UInt8(ascii: "\n") }
        guard line.count <= maximumLength else {
            throw .invalid("the first line of \(what) \(path) is longer than \(maximumLength) bytes")
        }
        guard let text = String(validating: line.withoutMarkAndLineEnds, as: UTF8.self), !text.utf8.contains(0) else {
            throw .invalid("the first line of \(what) \(path) is not UTF-8; save the file as UTF-8, without zero bytes")
        }
        guard !text.isEmpty else { throw .invalid("the first line of \(what) \(path) is empty") }
        return text
    }
}
