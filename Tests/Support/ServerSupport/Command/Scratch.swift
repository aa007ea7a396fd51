import Foundation
import SystemCLibrary
import TestSupport
import Testing

/// A directory for the files through which the processes of a test talk to it; removed with this object.
final class Scratch: Sendable {
    private let directory = FileManager.default.temporaryDirectory.appendingPathComponent("dlock-\(UUID().uuidString)")
        .path

    init() {
        #expect(mkdir(directory, 0o700) == 0, "\(directory): errno \(errno)")
    }

    deinit {
        try? FileManager.default.removeItem(atPath: directory)
    }

    /// The path of a file, without characters that mean something to a shell.
    func path(_ name: String) -> String {
        name.isEmpty ? directory : "\(directory)/\(name)"
    }

    func contains(_ name: String) -> Bool {
        FileManager.default.fileExists(atPath: path(name))
    }

    /// Writes a file, and returns its path.
    @discardableResult
    func create(_ name: String, _ text: String = "") -> String {
        #expect(FileManager.default.createFile(atPath: path(name), contents: Data(text.utf8)))
        return path(name)
    }

    /// The contents of a file; empty if the file does not exist.
    func text(_ name: String) -> String {
        String(decoding: FileManager.default.contents(atPath: path(name)) ?? Data(), as: UTF8.self)
    }

    /// The number in a file; `nil` as long as the line is not complete.
    func number(_ name: String) -> Int32? {
        let text = text(name)
        return text.hasSuffix("\n") ? Int32(text.dropLast()) : nil
    }

    /// Waits for the number in a file.
    func awaitNumber(_ name: String) async throws -> Int32 {
        try await waitUntil("a number in the file \(name)") { number(name) != nil }
        return try #require(number(name))
    }

    /// The state of the process whose number is in a file, see ``processState(_:)``.
    func state(_ name: String) -> String? {
        guard let pid = number(name) else { return nil }
        return processState(pid)
    }
}

/// `waitTimeout`, for scripts and command lines.
let waitTimeoutSeconds = waitTimeout.components.seconds

/// Waits until a condition holds, and returns whether it did within `waitTimeout`.
func eventually(_ condition: () async -> Bool) async -> Bool {
    (try? await waitUntil("a condition") { await condition() }) != nil
}

/// The state of a process as the first letter that `ps` shows; empty if there is no such process.
func processState(_ pid: Int32) -> String { String(statFields(of: pid).first ?? "") }

/// The numbers of the child processes of a process.
func children(of pid: Int32) -> [Int32] {
    let all = ((try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []).compactMap { Int32($0) }
    return all.filter { statFields(of: $0).dropFirst().first == "\(pid)" }.sorted()
}

/// The state, the parent and the rest; nothing if there is no such process.
private func statFields(of pid: Int32) -> [Substring] {
    let stat = Descriptors.contents("/proc/\(pid)/stat")
    guard let nameEnd = stat.lastIndex(of: UInt8(ascii: ")")) else { return [] }
    return String(decoding: stat[(nameEnd + 1)...], as: UTF8.self).split(separator: " ", maxSplits: 2)
}

/// Whether a process has ended, even if its parent has not noticed.
func isGone(_ pid: Int32) -> Bool {
    ["", "Z", "X"].contains(processState(pid))
}

/// Whether all of these processes have ended.
func areGone(_ pids: [Int32]) -> Bool { pids.allSatisfy(isGone) }

func sendSignal(_ signal: Int32, to pid: Int32) {
    _ = kill(pid, signal)
}
