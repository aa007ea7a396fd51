import Foundation
import Glibc
import TestSupport
import Testing

/// A child process under test, which is killed if it still runs when this object goes away. Its output goes to files,
/// so that it never blocks on a pipe that nobody reads. Each wait throws after a timeout, with the output so far.
final class RunningProcess: Sendable {
    private let program: ChildProgram
    private let arguments: [String]
    private let input: FileHandle
    /// The other end of `input`. Without a reader, a line to a process that has exited would end all tests by SIGPIPE.
    private let inputReader: FileHandle
    private let scratch = TemporaryFolder()

    /// Starts a program in a process group of its own, with the environment variables of this process and more.
    init(_ arguments: [String], environment: [String: String] = [:]) throws {
        self.arguments = arguments
        (inputReader, input) = try Self.pipe()
        let output = try Descriptors.appending(to: scratch.file("output"))
        defer { close(output) }
        let errors = try Descriptors.appending(to: scratch.file("errors"))
        defer { close(errors) }
        let words = ["/usr/bin/env"] + environment.map { "\($0)=\($1)" } + arguments
        let reader = inputReader.fileDescriptor
        program = try ChildProgram(words, input: reader, output: output, errors: errors, leadsGroup: true)
    }

    var processID: Int32 { program.pid }

    /// The standard output so far.
    var output: String { scratch.text("output") }

    /// The standard error so far.
    var errors: String { scratch.text("errors") }

    /// Waits until the process has written `text` to standard error.
    func waitForErrors(_ text: String) async throws {
        try await wait(for: "the error \"\(text)\"") { errors.contains(text) }
    }

    /// Writes a line to its standard input.
    func send(_ line: String = "") {
        try? input.write(contentsOf: Data("\(line)\n".utf8))
    }

    func signal(_ signal: Int32) {
        program.signal(signal)
    }

    /// Waits until its output contains `text`.
    func waitForOutput(_ text: String) async throws {
        try await wait(for: "the output \"\(text)\"") { output.contains(text) }
    }

    /// Waits until it has written so many lines.
    func waitForLines(_ count: Int) async throws {
        try await wait(for: "\(count) lines") { output.split(separator: "\n").count >= count }
    }

    /// Sends the line that makes the process release its lock, and expects exit code 0.
    func release(sourceLocation: SourceLocation = #_sourceLocation) async throws {
        send()
        #expect(try await finished().exitCode == 0, sourceLocation: sourceLocation)
    }

    /// Waits for its end.
    func finished() async throws -> Finished {
        try await wait(for: "the end of \(arguments)") { !program.isRunning }
        for end in [input, inputReader] { try? end.close() }
        let status = try #require(program.exitStatus)
        let signal = status & 0x7F
        return Finished(
            exitCode: signal == 0 ? status >> 8 : 128 + signal,
            diedOfSignal: signal != 0,
            output: output,
            errors: errors
        )
    }

    private func wait(for what: String, _ condition: () -> Bool) async throws {
        try await waitUntil(what, details: { "; there was \"\(output)\" and \"\(errors)\"" }) {
            condition()
        }
    }

    /// Not Foundation's `Pipe`: its descriptors would be inherited by all other processes that are started meanwhile.
    private static func pipe() throws -> (reading: FileHandle, writing: FileHandle) {
        var ends: [Int32] = [-1, -1]
        guard Glibc.pipe(&ends) == 0 else { throw TimedOut(what: "a pipe: errno \(errno)") }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        return (
            FileHandle(fileDescriptor: ends[0], closeOnDealloc: true),
            FileHandle(fileDescriptor: ends[1], closeOnDealloc: true)
        )
    }
}

/// How a process ended.
struct Finished: Sendable {
    /// The exit code; 128 + n if signal n ended it.
    var exitCode: Int32
    /// Whether a signal ended it.
    var diedOfSignal: Bool
    var output: String
    var errors: String

    typealias Members = [String: Any]

    /// The output, which is one value in JSON.
    func json<Value>(as type: Value.Type = Members.self) throws -> Value { try Self.read(output) }

    /// The output, which has an object in JSON in each line.
    func jsonLines() throws -> [Members] { try output.split(separator: "\n").map { try Self.read($0) } }

    private static func read<Value>(_ text: some StringProtocol) throws -> Value {
        let value = try JSONSerialization.jsonObject(with: Data(text.utf8)) as? Value
        return try #require(value)
    }
}
