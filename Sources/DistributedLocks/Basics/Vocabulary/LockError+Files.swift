import SystemCLibrary

/// Errors about the file of one lock, which some callers tell apart. The waiter of a pool outlasts a damaged or busy
/// file.
extension LockError {
    static let damagedFileText = "is damaged; end the programs that hold or wait for this lock, then remove the file"
    static let olderProcessText = "of an older dlock or library; stop that program, and upgrade it"
    /// Another process is stopped in the middle of changing the file.
    static let busyFile = Cause.system(errno: EWOULDBLOCK)

    var isAboutDamagedFile: Bool { isStoreFailure(endingIn: Self.damagedFileText) }

    var isAboutOlderProcess: Bool { isStoreFailure(endingIn: Self.olderProcessText) }

    var isAboutBusyFile: Bool { cause == Self.busyFile }

    private func isStoreFailure(endingIn text: String) -> Bool {
        guard case .storeFailed(_, let reason) = self else { return false }
        return reason.hasSuffix(text)
    }
}
