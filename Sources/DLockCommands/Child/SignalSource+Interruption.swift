import SystemCLibrary

extension SignalSource {
    /// Whether a signal asks a program to end.
    static func isEnding(_ signal: Int32) -> Bool {
        [SIGINT, SIGTERM, SIGHUP, SIGQUIT].contains(signal)
    }

    /// Gives signals their default effect, for a command that does not handle them.
    static func obeyDefaults() throws(ChildLaunchError) {
        let signals = try started()
        Task {
            while let signal = await signals.next() {
                if signal == SIGTSTP {
                    _ = await signals.stopSelf()
                } else if isEnding(signal) || signal == SIGUSR1 || signal == SIGUSR2 {
                    reraise(signal)
                }
            }
        }
    }

    /// Runs `work`, and cancels it when a signal asks this process to end.
    ///
    /// - Parameters:
    ///   - beforeStop: Called before this process stops (Ctrl-Z).
    ///   - afterStop: Called when it continues.
    ///   - work: What to do.
    /// - Returns: How the work ended, and that signal.
    func interrupting<Value: Sendable>(
        beforeStop: @escaping @Sendable () async -> Void = {},
        afterStop: @escaping @Sendable () -> Void = {},
        _ work: sending @escaping () async throws -> Value
    ) async -> (result: Result<Value, any Error>, signal: Int32?) {
        let task = Task { try await work() }
        let interruption = Task { () -> Int32? in
            while let signal = await next() {
                if signal == SIGTSTP {
                    await beforeStop()
                    _ = await stopSelf()
                    afterStop()
                } else if Self.isEnding(signal), !(signal == SIGHUP && outlivesHangUp) {
                    task.cancel()
                    return signal
                }
            }
            return nil
        }
        let result = await task.result
        interruption.cancel()
        return (result, await interruption.value)
    }
}
