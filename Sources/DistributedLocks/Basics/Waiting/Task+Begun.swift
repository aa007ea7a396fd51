extension Task where Failure == any Error {
    /// A task that begins on the caller's thread, if the system supports that.
    @inlinable
    package static func begun(
        on executor: (any TaskExecutor)?,
        _ operation: @escaping @Sendable () async throws -> Success
    )
        -> Self
    {
        if executor == nil, #available(macOS 26, iOS 26, tvOS 26, watchOS 26, visionOS 26, *) {
            Task.immediate { try await operation() }
        } else {
            Task(executorPreference: executor) { try await operation() }
        }
    }
}
