import SystemCLibrary

/// Why `dlock hold` or `dlock release --fd` has failed, apart from the store.
enum HoldError: ExitingError {
    case notWritableFile(descriptor: Int32)
    case unlockableFile(descriptor: Int32, errno: Int32)
    case inUse(descriptor: Int32)
    case unsupportedSystem
    case scriptOutOfReach
    case outputFailed(errno: Int32)
    case lost(descriptor: Int32)

    var exitCode: Int32 {
        switch self {
        case .notWritableFile, .unlockableFile, .inUse, .unsupportedSystem, .scriptOutOfReach: DLockExit.usage
        case .outputFailed: DLockExit.outputFailed
        case .lost: DLockExit.lost
        }
    }

    var description: String {
        switch self {
        case .notWritableFile(let number):
            "descriptor \(number) must be a regular file that is open for writing, as descriptor 9 is after: exec 9>>FILE"
        case .unlockableFile(let number, let errno):
            """
            cannot lock a byte of the file of descriptor \(number): \(String(cString: strerror(errno))); use a local \
            file that you may write and that no program locks with fcntl, or use 'dlock run'
            """
        case .inUse(let number):
            "descriptor \(number) holds a lock already; use another descriptor, or first: dlock release --fd \(number)"
        case .unsupportedSystem:
            "'dlock hold' needs Linux, with a /proc that shows the locks of its descriptors; use 'dlock run'"
        case .scriptOutOfReach:
            """
            the script could not be ended if the lock were lost, since it is PID 1 or belongs to another user; use \
            'dlock run', or as PID 1 a subshell: ( dlock hold --fd 9 NAME || exit; ... ) 9>>FILE
            """
        case .outputFailed(let errno):
            "cannot write to standard output: \(String(cString: strerror(errno)))"
        case .lost(let number):
            "the lock of descriptor \(number) was lost before this release"
        }
    }
}
