import DistributedLocks
import SystemCLibrary

/// Why a command could not be started.
enum ChildLaunchError: Error, Sendable, Hashable {
    /// The command was not found.
    case notFound(command: String)
    /// The command exists but the system refuses to execute it, for the reason given as an `errno` value.
    case notExecutable(command: String, errno: Int32)
    /// The command exists, but the program that has to run it does not.
    case noInterpreter(command: String, MissingInterpreter)
    /// The system has no process or descriptor left, for the reason given as an `errno` value.
    case system(errno: Int32)
    /// The system gives this process no other thread, for the reason given as an `errno` value.
    case thread(errno: Int32)

    /// The exit code for this failure: 127 and 126 as in a shell, and `EX_OSERR` (71) if the system refuses something.
    var exitCode: Int32 {
        switch self {
        case .notFound, .noInterpreter: 127
        case .notExecutable: 126
        case .system, .thread: 71
        }
    }

    /// Whether the word may not be a command at all.
    var isAboutCommand: Bool {
        switch self {
        case .notFound, .notExecutable: true
        case .noInterpreter, .system, .thread: false
        }
    }
}

extension ChildLaunchError: CustomStringConvertible {
    private static func text(of errno: Int32) -> String { PlatformErrno(code: errno).text }

    var description: String {
        switch self {
        case .notFound(let command) where command.contains { " =|;&".contains($0) }:
            "\(command): command not found; for a shell command line, use: dlock run NAME -c 'LINE'"
        case .notFound(let command): "\(command): command not found"
        case .notExecutable(let command, let errno): "\(command): cannot be executed: \(Self.text(of: errno))"
        case .noInterpreter(let command, let interpreter): "\(command): cannot be executed: \(interpreter)"
        case .system(let errno): "cannot start a child process: \(Self.text(of: errno))"
        case .thread(EPERM):
            """
            cannot start a thread: \(Self.text(of: EPERM)); a container engine that is older than the C library forbids it \
            (its seccomp profile does not know clone3): update the engine
            """
        case .thread(let errno): "cannot start a thread: \(Self.text(of: errno))"
        }
    }
}
