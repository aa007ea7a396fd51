import SystemCLibrary

/// Errors about the file of one lock, which the waiter of a pool outlasts.
extension LockError {
    static let damagedFileText = "is damaged; end the programs that hold or wait for this lock, then remove the file"
    /// Another process is stopped in the middle of changing the file.
    static let busyFile = Cause.system(errno: EWOULDBLOCK)

    var isAboutDamagedFile: Bool {
        guard case .storeFailed(_, let reason) = self else { return false }
        return reason.hasSuffix(Self.damagedFileText)
    }

    var isAboutBusyFile: Bool { cause == Self.busyFile }
}
