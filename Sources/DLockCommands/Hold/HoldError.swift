import DistributedLocks
import SystemCLibrary

/// Why `dlock hold` or `dlock release --fd` has failed, apart from the store.
enum HoldError: ExitingError {
    /// What is wrong with a descriptor.
    enum DescriptorProblem {
        case closed
        case readOnly
        case folder
        /// A device such as `/dev/null`, a pipe or a socket.
        case specialFile
        /// Only `dlock hold` itself has it, as in `dlock hold --fd 9 NAME 9>>FILE`.
        case notInScript
    }

    case unusable(descriptor: Int32, DescriptorProblem)
    case unlockableFile(descriptor: Int32, errno: Int32)
    case inUse(descriptor: Int32)
    case unsupportedSystem
    case scriptOutOfReach
    case outputFailed(errno: Int32)
    case lost(descriptor: Int32)

    /// Scripts for flock(1) often open themselves, and a script that is open for writing cannot be started.
    private static let fileAdvice = """
        open a regular file of your own for writing, such as one from mktemp: exec 9>>FILE. It is only a handle, so do \
        not use the script itself or a file that others need
        """

    var exitCode: Int32 {
        switch self {
        case .unusable, .unlockableFile, .inUse, .unsupportedSystem, .scriptOutOfReach: DLockExit.usage
        case .outputFailed: DLockExit.outputFailed
        case .lost: DLockExit.lost
        }
    }

    var description: String {
        switch self {
        case .unusable(let number, .closed):
            """
            descriptor \(number) is not open; open it in the script first, as in: exec 9>>FILE. In ksh, also add \
            \(number)>&\(number) to this command, and end the script with exit
            """
        case .unusable(let number, .readOnly):
            "descriptor \(number) is open only for reading; \(Self.fileAdvice)"
        case .unusable(let number, .folder):
            "descriptor \(number) is a folder; \(Self.fileAdvice)"
        case .unusable(let number, .specialFile):
            "descriptor \(number) is a device, pipe or socket; \(Self.fileAdvice)"
        case .unusable(let number, .notInScript):
            """
            only this command has descriptor \(number), so the lock would be released at once; open it in the script \
            first: exec \(number)>>FILE
            """
        case .unlockableFile(let number, let errno):
            """
            cannot lock a byte of the file of descriptor \(number): \(PlatformErrno(code: errno).text); use a local \
            file that you may write and that no program locks with fcntl, or use 'dlock run'
            """
        case .inUse(let number):
            "descriptor \(number) holds a lock already; use another descriptor, or first: dlock release --fd \(number)"
        case .unsupportedSystem:
            "'dlock hold' needs Linux, with a /proc that shows the locks of its descriptors; use 'dlock run'"
        case .scriptOutOfReach:
            """
            the script could not be ended if the lock were lost, since it is PID 1 or belongs to another user; use \
            'dlock run', or as PID 1 a subshell: ( dlock hold --fd 9 NAME || exit; ...; exit ) 9>>FILE || exit
            """
        case .outputFailed(let errno):
            "cannot write to standard output: \(PlatformErrno(code: errno).text)"
        case .lost(let number):
            "the lock of descriptor \(number) was lost before this release"
        }
    }
}
