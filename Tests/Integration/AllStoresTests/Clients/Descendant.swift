import Foundation
import Glibc
import TestSupport

@testable import ServerSupport

/// A process that a process of the test has started.
struct Descendant: Sendable {
    let pid: Int32

    /// Waits for the child of `parent` whose program has this name.
    init(_ name: String, of parent: Int32) async throws {
        var found: Int32?
        try await waitUntil("\(name) below process \(parent)") {
            found = children(of: parent).first { Descriptors.contents("/proc/\($0)/comm") == Array("\(name)\n".utf8) }
            return found != nil
        }
        guard let found else { throw TestFailure("no \(name) below process \(parent)") }
        pid = found
    }

    /// The guard of a `dlock serve` with locks in files.
    func lockGuard() async throws -> Descendant { try await Descendant("lock-guard", of: pid) }

    /// Waits for every thread: one that has not stopped yet could still notice what the test does next.
    func pause() async throws {
        sendSignal(SIGSTOP, to: pid)
        try await waitUntil("the stop of process \(pid)") {
            let entries = try FileManager.default.contentsOfDirectory(atPath: "/proc/\(pid)/task")
            let threads = entries.compactMap { Int32($0) }
            return !threads.isEmpty && threads.allSatisfy { processState($0) == "T" }
        }
    }

    func resume() { sendSignal(SIGCONT, to: pid) }

    func kill() async throws {
        sendSignal(SIGKILL, to: pid)
        try await waitForEnd()
    }

    /// The first thread is a zombie before the others have ended, and they keep all files open.
    func waitForEnd() async throws {
        try await waitUntil("the end of process \(pid)") {
            let status = String(decoding: Descriptors.contents("/proc/\(pid)/status"), as: UTF8.self)
            return status.isEmpty || (isGone(pid) && status.contains("\nThreads:\t1\n"))
        }
    }
}
