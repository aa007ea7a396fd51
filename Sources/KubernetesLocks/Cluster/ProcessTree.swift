import SystemCLibrary

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// Kills a child process, such as a credential plugin that hangs, and all its descendants.
///
/// The tree is stopped level by level before it is killed, so that no process escapes by forking. A process group would
/// be simpler. But in a group of its own, a plugin can neither prompt on the terminal nor get Ctrl-C.
struct ProcessTree {
    /// The pid of the child. The caller must not have reaped it, or the pid could belong to another process.
    let root: pid_t

    /// Bounds the search if a process cannot be stopped.
    private static let maximumDepth = 64

    func killAll() {
        var members: [pid_t] = []
        var found = [root]
        for _ in 0..<Self.maximumDepth where !found.isEmpty {
            // A stopped process starts no child and reaps none, so the pids of its children are not reused.
            for pid in found { kill(pid, SIGSTOP) }
            members += found
            let known = Set(members)
            found = Self.parents().filter { known.contains($0.value) && !known.contains($0.key) }.map(\.key)
        }
        for pid in members.reversed() { kill(pid, SIGKILL) }
    }

    #if os(Linux)
        /// Maps the pid of each process to that of its parent.
        private static func parents() -> [pid_t: pid_t] {
            // In the /proc of another pid namespace, the pids mean other processes.
            guard (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self")) == "\(getpid())",
                let names = try? FileManager.default.contentsOfDirectory(atPath: "/proc")
            else { return [:] }
            var parents: [pid_t: pid_t] = [:]
            for pid in names.compactMap({ pid_t($0) }) { parents[pid] = parent(of: pid) }
            return parents
        }

        private static func parent(of pid: pid_t) -> pid_t? {
            let descriptor = open("/proc/\(pid)/stat", O_RDONLY | O_CLOEXEC)
            guard descriptor >= 0 else { return nil }
            defer { close(descriptor) }
            var line = [UInt8](repeating: 0, count: 256)
            // `PID (NAME) STATE PPID …`, with any characters in the name.
            guard read(descriptor, &line, line.count) > 0, let end = line.lastIndex(of: UInt8(ascii: ")")) else {
                return nil
            }
            let fields = String(decoding: line[end...], as: UTF8.self).split(separator: " ")
            return fields.count > 2 ? pid_t(fields[2]) : nil
        }
    #else
        /// Maps the pid of each process to that of its parent.
        private static func parents() -> [pid_t: pid_t] {
            var name = [CTL_KERN, KERN_PROC, KERN_PROC_ALL]
            var size = 0
            guard sysctl(&name, 3, nil, &size, nil, 0) == 0 else { return [:] }
            let stride = MemoryLayout<kinfo_proc>.stride
            // Twice the size leaves room for processes that start meanwhile.
            var table = [kinfo_proc](repeating: kinfo_proc(), count: size / stride * 2)
            size = table.count * stride
            guard sysctl(&name, 3, &table, &size, nil, 0) == 0 else { return [:] }
            var parents: [pid_t: pid_t] = [:]
            for entry in table.prefix(size / stride) { parents[entry.kp_proc.p_pid] = entry.kp_eproc.e_ppid }
            return parents
        }
    #endif
}
