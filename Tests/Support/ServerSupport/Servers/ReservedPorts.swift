import Foundation
import Glibc
import Synchronization
import TestSupport

/// The ports that tests have chosen, in all processes of this user.
///
/// Between the choice of a port and the moment at which its server listens, and while a server is down, the port looks
/// free. Each process therefore locks one byte of a common file for each of its ports; the locks go with the process.
enum ReservedPorts {
    private static let path = FileManager.default.temporaryDirectory
        .appendingPathComponent("dlock-test-ports-\(getuid())").path
    private static let state = Mutex<(file: Int32?, ports: Set<Int>)>((nil, []))

    /// Reserves a port for this process, until it ends.
    ///
    /// - Returns: `false` if the port is reserved already.
    /// - Throws: `TestFailure` if the common file cannot be opened.
    static func reserve(_ port: Int) throws -> Bool {
        try state.withLock { state in
            // The file is never closed, since that would release all locks of this process on it.
            let file = try state.file ?? openFile()
            state.file = file
            // A process never conflicts with its own locks, so it tracks its ports in a set.
            guard state.ports.insert(port).inserted else { return false }
            var lock = flock()
            lock.l_type = Int16(F_WRLCK)
            lock.l_whence = Int16(SEEK_SET)
            lock.l_start = off_t(port)
            lock.l_len = 1
            return fcntl(file, F_SETLK, &lock) == 0
        }
    }

    private static func openFile() throws -> Int32 {
        let file = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard file >= 0 else { throw TestFailure("\(path): errno \(errno)") }
        return file
    }
}
