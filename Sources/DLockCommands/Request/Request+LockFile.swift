import DistributedLocks
import SystemCLibrary

extension Request {
    /// Whether the name looks like a file that flock(1) locks.
    var isNameALockFile: Bool {
        let path = name.text
        guard path.isAbsolutePath || path.hasPrefix("./") || path.hasPrefix("../") else { return false }
        let isInLockFolder = path.hasPrefix("/var/lock/") || path.hasPrefix("/run/lock/")
        let isLockFile = isInLockFolder || path.isAbsolutePath && path.hasSuffix(".lock")
        return isLockFile || access(path, F_OK) == 0
    }

    /// Warns if the name looks like such a file. `advice` is a command line that takes both locks.
    func warnOfLockFile(advice: String) {
        guard isNameALockFile else { return }
        Console.error(
            """
            warning: "\(name)" is only a name: dlock does not lock that file, and does not exclude flock(1). To hold \
            both, write \(advice). Another spelling of the path is another lock
            """
        )
    }
}
