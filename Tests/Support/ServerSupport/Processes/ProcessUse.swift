import Glibc

/// What a process has used so far.
package struct ProcessUse: Sendable {
    /// Processor time in seconds, of all threads.
    package let processor: Double
    /// Resident memory in bytes.
    package let memory: Int

    /// What this process has used at this moment.
    package static var now: ProcessUse { ProcessUse(of: getpid()) }

    /// What a process has used at this moment.
    package init(of pid: Int32) {
        let stat = Self.contents("stat", pid)
        // The name of the program comes before, in parentheses, and may contain anything.
        let fields = stat[(stat.lastIndex(of: ")") ?? stat.startIndex)...].split(separator: " ")
        let times = fields.dropFirst(12).prefix(2).compactMap { Double($0) }
        let pages = Self.contents("statm", pid).split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0
        processor = times.reduce(0, +) / Double(sysconf(Int32(_SC_CLK_TCK)))
        memory = pages * Int(sysconf(Int32(_SC_PAGESIZE)))
    }

    private static func contents(_ file: String, _ pid: Int32) -> String {
        String(decoding: Descriptors.contents("/proc/\(pid)/\(file)"), as: UTF8.self)
    }
}
