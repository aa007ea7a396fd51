import SystemCLibrary

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// A child process and its descendants.
///
/// A process group would be simpler. But in one of its own, a plugin can neither prompt on the terminal nor get Ctrl-C.
struct ProcessTree {
    /// Not reaped yet.
    let root: pid_t

    /// Bounds the search if a process cannot be stopped.
    private static let maximumDepth = 64

    func killAll() {
        var members: [pid_t] = []
        var found = [root]
        for _ in 0..<Self.maximumDepth where !found.isEmpty {
            // A stopped process starts no child, and reaps none, so their IDs are not reused.
            for process in found { kill(process, SIGSTOP) }
            members += found
            let known = Set(members)
            found = Self.parents().filter { known.contains($0.value) && !known.contains($0.key) }.map(\.key)
        }
        for process in members.reversed() { kill(process, SIGKILL) }
    }

    #if os(Linux)
        /// The parent of each process.
        private static func parents() -> [pid_t: pid_t] {
            // In the /proc of another PID namespace, the IDs mean other processes.
            guard (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self")) == "\(getpid())",
                let names = try? FileManager.default.contentsOfDirectory(atPath: "/proc")
            else { return [:] }
            var parents: [pid_t: pid_t] = [:]
            for process in names.compactMap({ pid_t($0) }) { parents[process] = parent(of: process) }
            return parents
        }

        private static func parent(of process: pid_t) -> pid_t? {
            let descriptor = open("/proc/\(process)/stat", O_RDONLY | O_CLOEXEC)
            guard descriptor >= 0 else { return nil }
            defer { close(descriptor) }
            var line = [UInt8](repeating: 0, count: 256)
            // `ID (NAME) STATE PARENT …`, with any characters in the name.
            guard read(descriptor, &line, line.count) > 0, let end = line.lastIndex(of: UInt8(ascii: ")")) else {
                return nil
            }
            let fields = String(decoding: line[end...], as: UTF8.self).split(separator: " ")
            return fields.count > 2 ? pid_t(fields[2]) : nil
        }
    #else
        /// The parent of each process.
        private static func parents() -> [pid_t: pid_t] {
            var name = [CTL_KERN, KERN_PROC, KERN_PROC_ALL]
            var size = 0
            guard sysctl(&name, 3, nil, &size, nil, 0) == 0 else { return [:] }
            let stride = MemoryLayout<kinfo_proc>.stride
            // With room for processes that start meanwhile.
            var table = [kinfo_proc](repeating: kinfo_proc(), count: size / stride * 2)
            size = table.count * stride
            guard sysctl(&name, 3, &table, &size, nil, 0) == 0 else { return [:] }
            var parents: [pid_t: pid_t] = [:]
            for entry in table.prefix(size / stride) { parents[entry.kp_proc.p_pid] = entry.kp_eproc.e_ppid }
            return parents
        }
    #endif
}
