public import ServiceLifecycle

extension LockService: Service {
    /// Does nothing until graceful shutdown begins, or the task is cancelled; then closes the service. Returns when
    /// the last body has returned, and the store is closed; see ``close()``.
    ///
    /// List it in the service group before the services that use its locks: a group shuts down in reverse order.
    public func run() async throws {
        await awaitShutdown()
        await close()
        // A group that runs inside a body would wait for itself.
        guard !HeldLeases.current.hasBody(in: keeper.usage) else { return }
        let end = keeper.usage.end
        _ = await end.value(for: end.enter())
    }

    /// Returns when graceful shutdown begins, or the task is cancelled.
    func awaitShutdown() async {
        // Not `gracefulShutdown()`: its cancellation starts a task on the default executor, outside a simulation.
        let shutdown = Latch<Void>()
        await withGracefulShutdownHandler {
            _ = try? await shutdown.value()
        } onGracefulShutdown: {
            shutdown.open(())
        }
    }

    /// Runs a wait that graceful shutdown cancels, and that closing ends.
    func untilShutdown<Value: Sendable>(_ wait: @escaping @Sendable () async throws -> Value) async throws -> Value {
        guard !Task.isCancelled, !Task.isShuttingDownGracefully else { throw CancellationError() }
        let task = Task.begun(on: configuration.taskExecutor, wait)
        let listener = keeper.interruption.listen { task.cancel() }
        defer { keeper.interruption.stopListening(listener) }
        do {
            return try await withGracefulShutdownHandler {
                try await task.resultPassingCancellation.get()
            } onGracefulShutdown: {
                task.cancel()
            }
        } catch is CancellationError where keeper.isClosed && !Task.isCancelled && !Task.isShuttingDownGracefully {
            throw LockError.closed(store: store.label)
        }
    }
}

extension Lease {
    /// Releases a lease whose grant has crossed the graceful shutdown, and throws `CancellationError` then.
    func declineIfShuttingDown() async throws {
        guard Task.isShuttingDownGracefully else { return }
        await release()
        throw CancellationError()
    }
}
