import Foundation
import SystemCLibrary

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
