import DistributedLocks

/// An error that `dlock` prints on standard error, and ends with.
protocol ExitingError: Error, CustomStringConvertible {
    /// The exit code of `dlock`.
    var exitCode: Int32 { get }
}

extension LockError: ExitingError {
    var exitCode: Int32 { DLockExit.code(for: self) }
}

extension ChildLaunchError: ExitingError {}

extension OnceMarkError: ExitingError {
    var exitCode: Int32 { reason.exitCode }
}

/// The exit codes of `dlock` that are its own.
enum DLockExit {
    /// The lock to release is not held.
    static let notHeld: Int32 = 1
    /// Wrong usage (`EX_USAGE`).
    static let usage: Int32 = 64
    /// The store cannot be reached, or does not work (`EX_UNAVAILABLE`).
    static let unavailable: Int32 = 69
    /// Busy or timed out (`EX_TEMPFAIL`).
    static let conflict: Int32 = 75
    /// Standard output cannot be written (`EX_IOERR`).
    static let outputFailed: Int32 = 74
    /// The store denies access (`EX_NOPERM`).
    static let denied: Int32 = 77
    /// The lock was lost while the command ran.
    static let lost: Int32 = 80

    /// The code for an error of the library.
    static func code(for error: LockError, conflict: Int32 = conflict) -> Int32 {
        switch error {
        case .busy, .timedOut: conflict
        case .lost, .released: lost
        case .unreachable, .storeFailed, .closed: unavailable
        case .denied: denied
        case .unsupported, .invalid: usage
        }
    }
}
