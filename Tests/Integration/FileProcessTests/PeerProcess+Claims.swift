import ServerSupport
import Testing

@testable import TestSupport

/// Another process with a `FileStore`: see `ClaimProbe` in `Tests/Support/StoreProbe`.
extension PeerProcess {
    /// Starts a process that obeys orders, or does what `words` say.
    convenience init(_ room: StoreRoom, _ words: [String] = ["claims"], log: String? = nil) throws {
        try self.init([ProbeProcess.executable, room.path] + words, log: log)
    }

    /// The first line that begins with `prefix`, if there is one already.
    func written(_ prefix: String) -> Substring? { lines.first { $0.hasPrefix(prefix) } }

    func acquire(_ key: String, _ name: String, _ mode: String = "exclusive") async throws {
        send("acquire \(key) \(name) \(mode)")
        try await line("asked \(key)")
    }

    /// Waits for a grant, and returns its token.
    @discardableResult
    func granted(_ key: String) async throws -> UInt64 { try #require(UInt64(try await line("granted \(key) "))) }
}
