import TestSupport
import Testing

@testable import ServerSupport

/// A program that takes one lock with a ``LanguageClient``, in a process group of its own.
///
/// It stays in its block until it is told to leave, even after a loss or a signal, as a long cleanup would.
struct ClientHolder: Sendable {
    let client: LanguageClient
    let name: String
    let process: PeerProcess

    init(_ client: LanguageClient, store url: String, name: String, ttl: Duration = longLease) throws {
        self.client = client
        self.name = name
        process = try PeerProcess(["setsid"] + client.peer("holder", store: url) + [name, "\(ttl / .seconds(1))"])
    }

    /// Whether its signal was aborted, or its task cancelled.
    var wasInterrupted: Bool { process.lines.contains("interrupted") }

    /// Its `dlock serve`.
    func child() async throws -> Descendant { try await Descendant("dlock", of: process.pid) }

    /// The result of `lease.check()`: `valid`, or `lost` and the reason.
    func check() async throws -> String { try await ask("check", answer: "checked") }

    /// Blocks its event loop. Python keeps the GIL meanwhile.
    func block() async throws { _ = try await ask("block", answer: "blocked") }

    /// Ends ``block()``. Returns what ``check()`` says before the event loop or another thread has run.
    func unblock() async throws -> String { try await ask("", answer: "checked") }

    /// Returns a new process that outlives the holder, and takes its input. JavaScript has no `fork`, and spawns one.
    func fork() async throws -> Int32 {
        let answer = try await ask("fork", answer: "forked")
        return try #require(Int32(answer))
    }

    /// Makes it run a program once it holds the lock, and then leave. The token is the last argument.
    func schedule(_ words: [String]) {
        process.send("run \(words.joined(separator: " "))")
        process.send("leave")
    }

    /// Leaves the block, and lives on. Returns `released`, or `lost` and the reason.
    func leave() async throws -> String { try await ask("leave", answer: "left") }

    /// Lets the program run to its end. It does not close its client.
    func exit() async throws {
        process.closeInput()
        try await process.finished()
    }

    /// Waits until it knows of a loss, and returns what ``check()`` says. No check may be needed for the interruption.
    func loss() async throws -> String {
        if client.interruptsWork { try await process.line("interrupted") }
        try await waitUntil("the loss of \(name)") { try await check() != "valid" }
        return try await check()
    }

    private func ask(_ order: String, answer: String) async throws -> String {
        let earlier = process.lines.count { $0.hasPrefix(answer) }
        process.send(order)
        return try await process.line(answer, count: earlier + 1)
    }
}
