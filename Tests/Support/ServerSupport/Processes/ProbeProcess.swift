package import DistributedLocks
import Glibc
import TestSupport

/// Another process that has a store: see `Tests/Support/StoreProbe`. It ends with this object, and with the test
/// process.
package final class ProbeProcess: Sendable {
    private let process: PeerProcess

    /// Starts one.
    ///
    /// - Parameters:
    ///   - url: The URL of its store.
    ///   - words: What it is to do, if it is not to obey.
    ///   - clock: The wall clock that it sees, if it is not that of this machine.
    ///   - machine: The machine that it runs on, if it is not this one.
    /// - Throws: If there is no such program.
    package init(_ url: String, _ words: [String] = [], clock: FakeClock? = nil, on machine: NetworkNamespace? = nil)
        async throws
    {
        process = try PeerProcess((machine?.words ?? []) + (clock?.words ?? []) + [Self.executable, url] + words)
        try await expect("ready")
    }

    /// The program's path.
    package static var executable: String { PackageRoot.program("StoreProbe") }

    /// See ``PeerProcess/failure``.
    var failure: String? { process.failure }

    /// Gives an order.
    package func send(_ line: String) { process.send(line) }

    /// All lines with a certain beginning that it has written: the words after that.
    package func lines(_ beginning: String) -> [[String]] {
        process.lines.filter { $0.hasPrefix(beginning) }.map { line in
            line.dropFirst(beginning.count).split(separator: " ").map(String.init)
        }
    }

    /// All complete lines that it has written, each as words.
    package var allLines: [[Substring]] { process.lines.map { $0.split(separator: " ") } }

    /// Waits for the first line with a certain beginning, and returns the words after that.
    @discardableResult
    package func expect(_ beginning: String) async throws -> [String] {
        try await process.line(beginning).split(separator: " ").map(String.init)
    }

    /// Waits for a grant.
    package func granted(_ key: String) async throws -> FencingToken {
        let words = try await process.line("granted \(key) ").split(separator: " ")
        return FencingToken(rawValue: UInt64(words.first ?? "") ?? 0)
    }

    /// Takes a lock by the order `acquire KEY ARGUMENTS`, and begins to work under it.
    package func work(_ key: String, under arguments: String) async throws -> FencingToken {
        send("acquire \(key) \(arguments)")
        let token = try await granted(key)
        send("work \(key)")
        try await expect("worked \(key) ")
        return token
    }

    /// Waits for a lock by the order `acquire KEY ARGUMENTS`, and returns when it is queued.
    package func queue(_ key: String, for arguments: String) async throws {
        send("acquire \(key) \(arguments)")
        try await expect("queued \(key)")
    }

    /// Releases a lock, and returns the first word of the result.
    @discardableResult
    package func release(_ key: String) async throws -> String {
        send("release \(key)")
        return try await expect("released \(key) ").first ?? ""
    }

    /// The last time at which it did something that must not be done without the lock, as ``PeerProcess/now`` says.
    package func lastWork(_ key: String) -> Int? {
        lines("worked \(key) ").last?.first.flatMap { Int($0) }
    }

    /// Stops it (`SIGSTOP`), and waits until it has stopped.
    package func pause() async throws { try await process.pause() }

    /// Lets it go on.
    package func resume() { process.signal(SIGCONT) }

    /// Kills it (`SIGKILL`).
    package func kill() async throws { try await process.kill() }
}
