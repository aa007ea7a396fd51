import DistributedLocks

/// A wait without a timeout that is given up. It is no ordinary conflict: `--quiet` does not hide it,
/// `--conflict-exit-code` does not apply, and `dlock lead` does not try again.
enum NestingError: ExitingError {
    /// An enclosing `dlock` alone blocks the request.
    case ownLock(LockName)
    /// The request is the younger one in a certain deadlock, which the text describes.
    case deadlock(String)

    var exitCode: Int32 {
        switch self {
        case .ownLock: DLockExit.usage
        case .deadlock: DLockExit.conflict
        }
    }

    var description: String {
        switch self {
        case .ownLock(let name):
            """
            an enclosing dlock holds "\(name)", so this one may wait forever; take the lock only once, or pass --wait \
            if this is a background job that the holder does not await
            """
        case .deadlock(let text):
            "\(text); giving up, so that the lock can be released"
        }
    }
}
