import SystemCLibrary

/// A small file, read as a whole: a password, a key, certificates.
package struct SmallFile {
    /// The rights that other users must not have on the file; a file with such rights is refused.
    package enum Protection: Hashable, Sendable {
        /// No check.
        case none
        /// Other users must not change the file or put another one in its place: it lists trusted certificates.
        case unchanged
        /// Other users must not read the file either.
        case secret
    }

    let path: String
    let what: String
    let protection: Protection

    /// Names the file.
    ///
    /// - Parameters:
    ///   - path: The path. Symbolic links are followed.
    ///   - what: The name of the file in messages: `the password file`.
    ///   - protection: The rights that other users must not have.
    package init(_ path: String, what: String, protection: Protection) {
        self.path = path
        self.what = what
        self.protection = protection
    }

    /// Reads the file.
    ///
    /// - Parameter limit: Never read more than one byte more than this.
    /// - Returns: The contents; if that is more than `limit` bytes, the first `limit + 1` of them.
    /// - Throws: `LockError.invalid` with the path, the problem, and the remedy.
    package func read(atMost limit: Int) throws(LockError) -> [UInt8] {
        let file = try attempt("open") { () throws(PlatformErrno) in try Descriptor.openForReading(path) }
        let status = try attempt("read", file.attributes)
        guard status.kind == S_IFREG else { throw .invalid("\(what) \(path) is not a regular file") }
        if protection != .none {
            try file.withNumber { number throws(LockError) in try checkProtection(status, number) }
        }
        return try attempt("read") { () throws(PlatformErrno) in try file.contents(atMost: limit + 1) }
    }

    private func attempt<Value>(_ verb: String, _ call: () throws(PlatformErrno) -> Value) throws(LockError) -> Value {
        do {
            return try call()
        } catch {
            throw .invalid("cannot \(verb) \(what) \(path): \(error.text)")
        }
    }
}
