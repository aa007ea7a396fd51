import DistributedLocks

extension LockService {
    /// Reads a status that is only needed for a message; `nil` on an error, or if the store does not reply within 5 s.
    func statusForMessage(of name: LockName) async -> LockStatus? {
        let asking = Task { try await status(of: name) }
        let limit = Task { [clock] in
            try await clock.sleep(for: .seconds(5))
            asking.cancel()
        }
        defer { limit.cancel() }
        return try? await withTaskCancellationHandler {
            try await asking.value
        } onCancel: {
            asking.cancel()
        }
    }
}
