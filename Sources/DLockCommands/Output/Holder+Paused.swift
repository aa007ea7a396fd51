import DistributedLocks

extension Holder {
    /// Whether the holder's process runs on this machine and is stopped, for example by Ctrl-Z. `false` without
    /// `/proc`.
    var isPaused: Bool {
        guard let processID, let host, host == Holder.currentProcess.host else { return false }
        let file = SmallFile("/proc/\(processID)/stat", what: "the state of a process", protection: .none)
        guard let fields = try? file.read(atMost: 256) else { return false }
        // The state follows the name of the program, which is in parentheses and may contain any byte.
        guard let nameEnd = fields.lastIndex(of: UInt8(ascii: ")")) else { return false }
        return fields[nameEnd...].starts(with: ") T".utf8)
    }
}
