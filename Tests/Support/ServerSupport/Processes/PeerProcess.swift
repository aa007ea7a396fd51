import Foundation
import Glibc
import TestSupport

/// Another process that uses a lock through a client of another library. Its program decides which orders it takes; see
/// the folders `Peers`.
///
/// It ends with this object, and with the test process.
package final class PeerProcess: Sendable {
    private let child: ChildProgram
    private let input: Int32
    private let folder: TemporaryFolder

    /// Starts one.
    ///
    /// - Parameters:
    ///   - words: The program (a path, or a name to look for in `PATH`) and its arguments.
    ///   - log: The file to append its output to, if that is not to be ``output``.
    /// - Throws: If there are no more descriptors or processes.
    package init(_ words: [String], log: String? = nil) throws {
        folder = TemporaryFolder()
        let output = try Descriptors.appending(to: log ?? folder.file("output"))
        let errors = try Descriptors.appending(to: folder.file("errors"))
        let ends = try Descriptors.pair()
        defer { for descriptor in [output, errors, ends.theirs] { close(descriptor) } }
        input = ends.ours
        do {
            child = try ChildProgram(words, input: ends.theirs, output: output, errors: errors)
        } catch {
            close(input)
            throw error
        }
    }

    deinit {
        child.end(.now)
        close(input)
    }

    /// Lets several begin together: waits until all have written `ready`, and sends each a line.
    package static func begin(_ peers: [PeerProcess]) async throws {
        for peer in peers { try await peer.line("ready") }
        for peer in peers { peer.send() }
    }

    package var pid: Int32 { child.pid }

    /// Its status and its errors, if it has ended with a failure.
    var failure: String? {
        guard let status = child.exitStatus, status != 0 else { return nil }
        return "status \(status): \(errors.suffix(20_000))"
    }

    /// What it has written so far.
    package var output: String { folder.text("output") }

    /// What it has complained about so far.
    package var errors: String { folder.text("errors") }

    /// Waits until it has written a line that begins so, and returns the rest of that line.
    ///
    /// - Parameters:
    ///   - prefix: How the line begins.
    ///   - count: Which of such lines it is: the first one, the second one, and so on.
    /// - Returns: The rest, without the space before it.
    /// - Throws: ``TimedOut``, with all that it has written.
    @discardableResult
    package func line(_ prefix: String, count: Int = 1) async throws -> String {
        var found: String?
        try await waitUntil("\"\(prefix)\" from process \(pid)", details: { details }) {
            let hasEnded = !child.isRunning
            found = lines.filter { $0.hasPrefix(prefix) }.dropFirst(count - 1).first.map(String.init)
            guard found == nil, hasEnded else { return found != nil }
            throw TimedOut(what: "\"\(prefix)\"; the process has ended, and wrote \"\(output)\" and \"\(errors)\"")
        }
        return String((found ?? "").dropFirst(prefix.count).drop { $0 == " " })
    }

    /// The complete lines that it has written.
    package var lines: [Substring] {
        let text = output
        let lines = text.split(separator: "\n")
        return text.hasSuffix("\n") ? lines : lines.dropLast()
    }

    /// As ``line(_:count:)``, for a line with a time: nanoseconds, to be compared with ``now``.
    @discardableResult
    package func time(_ prefix: String) async throws -> Int {
        let text = try await line(prefix)
        guard let time = Int(text) else { throw TimedOut(what: "a time after \"\(prefix)\", and got \"\(text)\"") }
        return time
    }

    /// Writes a line to its standard input.
    package func send(_ line: String = "") {
        _ = Descriptors.send(Array("\(line)\n".utf8), to: input)
    }

    /// Ends its standard input.
    package func closeInput() {
        shutdown(input, Int32(SHUT_WR))
    }

    /// Waits until it ends by itself, and returns its status as `waitpid` does.
    package func status() async throws -> Int32 {
        try await waitUntil("the end of process \(pid)", details: { details }) { !child.isRunning }
        return child.exitStatus ?? 0
    }

    /// Waits until it ends by itself; throws ``TestFailure`` if it ends with an error.
    package func finished() async throws {
        let status = try await status()
        guard status == 0 else { throw TestFailure("process \(pid) ended with \(status)\(details)") }
    }

    private var details: String { "; it wrote \"\(output)\" and \"\(errors)\"" }

    /// Stops it (`SIGSTOP`), and waits until it has stopped.
    package func pause() async throws {
        try await blocking { [child] in child.pause() }
    }

    package func signal(_ number: Int32) {
        child.signal(number)
    }

    /// Kills it, and waits until it is gone.
    package func kill() async throws {
        try await blocking { [child] in child.end(.now) }
    }

    /// The time that all processes share: nanoseconds of `CLOCK_MONOTONIC`.
    package static var now: Int {
        var time = timespec()
        clock_gettime(CLOCK_MONOTONIC, &time)
        return time.tv_sec * 1_000_000_000 + time.tv_nsec
    }
}
