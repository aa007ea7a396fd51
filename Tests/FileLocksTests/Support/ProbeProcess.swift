import SystemCLibrary
import TestSupport
import Testing

/// Another process with a `FileStore`: see `ClaimProbe` in `Tests/StoreProbe`. It is killed when the last reference
/// goes.
final class ProbeProcess: Sendable {
    private let child: ChildProgram
    private let folder: TemporaryFolder
    private let input: Int32

    /// Starts a process that obeys ``send(_:)``.
    convenience init(_ room: StoreRoom) throws {
        try self.init([room.path, "claims"])
    }

    /// Starts a process; with a `log`, its output is appended to that file.
    ///
    /// `of` is the executable, if it is not the probe.
    init(_ arguments: [String], log: String? = nil, of executable: String = executable) throws {
        folder = try TemporaryFolder()
        let ends = try Descriptors.pair()
        let output = try Descriptors.appending(to: log ?? folder.file("output"))
        defer { for descriptor in [ends.theirs, output] { close(descriptor) } }
        input = ends.ours
        child = try ChildProgram([executable] + arguments, input: ends.theirs, output: output, errors: STDERR_FILENO)
    }

    deinit {
        close(input)
    }

    static var executable: String { PackageRoot.program("StoreProbe") }

    /// Whether there is one; SwiftPM puts it elsewhere on Apple's systems.
    static var isAvailable: Bool { access(executable, X_OK) == 0 }

    var pid: Int32 { child.pid }

    /// Writes a line, unless the process has ended.
    func send(_ line: String) {
        _ = Descriptors.send(Array((line + "\n").utf8), to: input)
    }

    /// Waits until a line begins with `prefix`, and returns the rest of the line.
    func expect(_ prefix: String, sourceLocation: SourceLocation = #_sourceLocation) async throws -> String {
        try await eventually("\(prefix) from process \(pid)", sourceLocation: sourceLocation) { line(prefix) != nil }
        return line(prefix) ?? ""
    }

    /// The rest of the first line that begins with `prefix`.
    func line(_ prefix: String) -> String? {
        folder.text("output").split(separator: "\n").first { $0.hasPrefix(prefix) }.map {
            String($0.dropFirst(prefix.count))
        }
    }

    func acquire(_ key: String, _ name: String, _ mode: String = "exclusive") async throws {
        send("acquire \(key) \(name) \(mode)")
        _ = try await expect("asked \(key)")
    }

    /// Waits for a grant, and returns its token.
    func granted(_ key: String, sourceLocation: SourceLocation = #_sourceLocation) async throws -> UInt64 {
        try #require(UInt64(try await expect("granted \(key) ", sourceLocation: sourceLocation)))
    }

    func signal(_ number: Int32) {
        child.signal(number)
    }

    /// Kills the process, and waits until it has ended.
    func kill() {
        child.end(.now)
    }

    /// Waits until the process ends by itself, and returns its status.
    func join() async throws -> Int32 {
        try await eventually("the end of process \(pid)", seconds: 60) { !child.isRunning }
        return child.exitStatus ?? 0
    }
}
