import SystemCLibrary

/// The error number of a system call that failed.
package struct PlatformErrno: Error, Hashable, Sendable {
    package let code: Int32

    package init(code: Int32) {
        self.code = code
    }

    /// The error of the call that has just returned on this thread.
    package static var current: PlatformErrno { PlatformErrno(code: errno) }

    /// The system's text for the error, for example `No such file or directory`.
    package var text: String {
        guard let message = strerror(code) else { return "error \(code)" }
        return String(cString: message)
    }

    /// Repeats `call` for as long as signals interrupt it.
    ///
    /// - Throws: The error, when the call returns a negative number for any other reason.
    static func check<Number: SignedInteger>(_ call: () -> Number) throws(PlatformErrno) -> Number {
        while true {
            let result = call()
            if result >= 0 { return result }
            let error = current
            if error.code != EINTR { throw error }
        }
    }

    /// Whether this process, or the machine, has no file descriptor left.
    var isOutOfDescriptors: Bool { code == EMFILE || code == ENFILE }
}

extension LockError {
    /// The error for a failed system call, with a remedy.
    ///
    /// - Parameters:
    ///   - error: The error of the system.
    ///   - action: The action that failed, with the path: `open /run/dlock/locks/a.lock`.
    ///   - store: The store's label.
    init(_ error: PlatformErrno, trying action: String, store: String) {
        switch error.code {
        case EACCES, EPERM:
            self = .denied(
                store: store,
                reason:
                    "cannot \(action): \(error.text); all programs that share these locks must run as the directory's owner"
            )
        case EROFS:
            self = .denied(
                store: store,
                reason: "cannot \(action): the file system is read-only; choose a directory on another one"
            )
        case ENOSPC, EDQUOT:
            self = .storeFailed(
                store: store,
                reason: "cannot \(action): \(error.text); free some space, or choose another directory"
            )
        case EMFILE, ENFILE:
            self = .storeFailed(
                store: store,
                reason: "cannot \(action): \(error.text); raise the limit of open files (ulimit -n)"
            )
        case ENAMETOOLONG:
            self = .invalid("cannot \(action): the path is too long; choose a shorter directory")
        case ELOOP:
            self = .denied(store: store, reason: "cannot \(action): a symbolic link is in its place; remove it")
        case EMLINK:
            self = .denied(
                store: store,
                reason: "cannot \(action): it is a link, or has the wrong type, group or mode; run 'dlock doctor'"
            )
            return
        case ENOENT:
            self = .storeFailed(
                store: store,
                reason: "cannot \(action): it, or its parent directory, does not exist"
            )
        default:
            self = .storeFailed(store: store, reason: "cannot \(action): \(error.text)")
        }
        self = caused(by: .system(errno: error.code))
    }
}
