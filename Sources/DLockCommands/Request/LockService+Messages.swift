import DistributedLocks

extension LockService {
    /// A status that only a message needs; `nil` if the store does not tell it within 5 s.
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
