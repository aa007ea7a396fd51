import SystemCLibrary

/// How a child ended, or how this process is to end.
enum ChildExit: Sendable, Hashable {
    /// It exited with a code between 0 and 255.
    case exited(Int32)
    /// A signal of this number killed it.
    case signalled(Int32)

    /// The exit code a shell reports for such an end: the code, or 128 plus the number of the signal.
    var exitCode: Int32 {
        switch self {
        case .exited(let code): code
        case .signalled(let signal): 128 + signal
        }
    }

    /// Whether a signal ended the command, or a command that it was waiting for: a shell whose foreground job dies of a
    /// signal exits with 128 plus the number of the signal. Ctrl-C reaches a command that has the terminal without
    /// passing through this process. A crash counts too, since it leaves no process behind on purpose.
    var wasEndedBySignal: Bool { Self.signals.contains(exitCode - 128) }

    /// All signals, with Linux's real-time ones. Higher exit codes, such as 255, are the command's own.
    private static let signals: ClosedRange<Int32> = 1...64

    /// Whether the signal has reached only the command. A signal of the terminal reaches its whole process group.
    var wasEndedAlone: Bool { wasEndedBySignal && !wasEndedAtTerminal }

    /// Whether the user at the terminal has ended the command, or has gone; also if it is a shell whose foreground job
    /// was ended so.
    var wasEndedAtTerminal: Bool { [SIGINT, SIGQUIT, SIGHUP].contains(exitCode - 128) }

    /// Ends this process in the same way.
    ///
    /// It dies of a signal of the keyboard: an interactive shell breaks off a loop when a command dies that way, but
    /// not when it exits with code 130. It also dies of TERM, which systemd counts as a clean stop, unlike code 143.
    /// As PID 1, which cannot die of these signals, `dlock` exits with 128 plus the signal's number instead.
    func endThisProcess() -> Never {
        if case .signalled(let signal) = self, [SIGINT, SIGQUIT, SIGTERM].contains(signal) {
            SignalSource.reraise(signal)
        }
        exit(exitCode)
    }
}
