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
        // Not blocking: opening a pipe without a writer would block for ever.
        let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { throw .invalid("cannot open \(what) \(path): \(Self.reason)") }
        defer { _ = close(descriptor) }
        var status = stat()
        guard fstat(descriptor, &status) == 0 else { throw .invalid("cannot read \(what) \(path): \(Self.reason)") }
        guard status.st_mode & S_IFMT == S_IFREG else { throw .invalid("\(what) \(path) is not a regular file") }
        if protection != .none { try checkProtection(status, descriptor) }
        return try bytes(of: descriptor, atMost: limit)
    }

    private func bytes(of descriptor: Int32, atMost limit: Int) throws(LockError) -> [UInt8] {
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 4_096)
        while bytes.count <= limit {
            let wanted = min(chunk.count, limit + 1 - bytes.count)
            let count = systemRead(descriptor, &chunk, wanted)
            if count == 0 { break }
            if count < 0 {
                guard errno == EINTR else { throw .invalid("cannot read \(what) \(path): \(Self.reason)") }
                continue
            }
            bytes += chunk[..<count]
        }
        return bytes
    }

    /// The text of a file in /proc; empty if it cannot be read.
    package static func systemText(_ path: String) -> String {
        let file = SmallFile(path, what: "what the system says", protection: .none)
        return String(decoding: (try? file.read(atMost: 1 << 20)) ?? [], as: UTF8.self)
    }

    /// The system's text for the call that has just failed on this thread.
    private static var reason: String {
        let code = errno
        return strerror(code).map { String(cString: $0) } ?? "error \(code)"
    }
}

/// The system's `read`, which the method of that name hides.
private func systemRead(_ descriptor: Int32, _ target: UnsafeMutableRawPointer, _ count: Int) -> Int {
    read(descriptor, target, count)
}
