import CDLockChild
import DistributedLocks
import SystemCLibrary

/// The output of `dlock` itself.
enum Console {
    /// Whether standard output is a terminal.
    static var outputIsTerminal: Bool { isatty(STDOUT_FILENO) == 1 }
    /// Whether standard error is a terminal.
    static var errorIsTerminal: Bool { isatty(STDERR_FILENO) == 1 }

    /// Whether standard error is a terminal on which this process's job is in the foreground.
    static var errorTerminalIsOurs: Bool { tcgetpgrp(STDERR_FILENO) == getpgrp() }

    /// Whether standard output is a terminal on which this process's job is in the foreground.
    static var outputTerminalIsOurs: Bool { tcgetpgrp(STDOUT_FILENO) == getpgrp() }

    /// Whether a write to standard error would have to wait, as after Ctrl-S.
    static var errorIsBlocked: Bool {
        withErrorStream { descriptor in
            var stream = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
            return poll(&stream, 1, 0) == 0
        }
    }

    /// The keeper of a hold opens standard error for each message, so that its reader does not wait for the keeper.
    private static func withErrorStream<Value>(_ body: (Int32) -> Value) -> Value {
        let descriptor = dlock_error_stream_open()
        defer { if descriptor > STDERR_FILENO { _ = close(descriptor) } }
        return body(descriptor)
    }

    /// Writes one line to standard error: `dlock: …`. Control characters are made visible: names, labels and paths come
    /// from elsewhere.
    static func error(_ message: String) {
        // The store's earlier warnings come first.
        LogThread.shared.flush()
        errorWithoutFlush(message)
    }

    /// The same for the log thread, which must not wait for itself.
    static func errorWithoutFlush(_ message: String) {
        _ = withErrorStream { write("dlock: \(printable(message))\n", to: $0) }
    }

    /// Writes one line to standard output; ends the process if that is not possible.
    static func line(_ text: String) {
        output(text + "\n")
    }

    /// Writes to standard output; ends the process if that is not possible, like a program that gets `SIGPIPE`, or with
    /// an error.
    static func output(_ text: String) {
        let error = write(text, to: STDOUT_FILENO)
        if error != 0 { endWithoutOutput(error) }
    }

    /// Ends the process since standard output cannot be written; see ``output(_:)``.
    ///
    /// - Parameter error: An `errno` value.
    static func endWithoutOutput(_ error: Int32) -> Never {
        if error == EPIPE { SignalSource.reraise(SIGPIPE) }
        Console.error("cannot write to standard output: \(PlatformErrno(code: error).text)")
        exit(DLockExit.outputFailed)
    }

    /// Ends the process.
    ///
    /// - Parameter code: The exit code.
    static func exit(_ code: Int32) -> Never {
        SystemCLibrary.exit(code)
    }

    /// Writes everything.
    ///
    /// - Returns: 0, or an `errno` value.
    @discardableResult
    static func write(_ text: String, to descriptor: Int32) -> Int32 {
        var bytes = Array(text.utf8)[...]
        while !bytes.isEmpty {
            let written = bytes.withUnsafeBytes { SystemCLibrary.write(descriptor, $0.baseAddress, $0.count) }
            if written > 0 {
                bytes = bytes.dropFirst(written)
            } else if errno != EINTR {
                return errno
            }
        }
        return 0
    }
}
