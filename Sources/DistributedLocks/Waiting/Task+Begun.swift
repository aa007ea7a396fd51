extension Task where Failure == any Error {
    /// A task that begins on the caller's thread, if the system supports that.
    static func begun(_ operation: sending @escaping () async throws -> Success) -> Self {
        if #available(macOS 26, iOS 26, tvOS 26, watchOS 26, visionOS 26, *) {
            Task.immediate { try await operation() }
        } else {
            Task { try await operation() }
        }
    }
}
