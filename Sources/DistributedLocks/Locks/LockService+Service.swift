public import ServiceLifecycle

extension LockService: Service {
    /// Does nothing until graceful shutdown begins, or the task is cancelled; then closes the service.
    ///
    /// List it in the service group before the services that use its locks: a group shuts down in reverse order.
    public func run() async throws {
        try? await gracefulShutdown()
        await close()
    }

    /// Runs a wait that graceful shutdown cancels.
    func untilShutdown<Value: Sendable>(_ wait: @escaping @Sendable () async throws -> Value) async throws -> Value {
        guard !Task.isCancelled, !Task.isShuttingDownGracefully else { throw CancellationError() }
        let task = Task.begun(on: configuration.taskExecutor, wait)
        return try await withGracefulShutdownHandler {
            try await task.resultPassingCancellation.get()
        } onGracefulShutdown: {
            task.cancel()
        }
    }
}
