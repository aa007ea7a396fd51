import DistributedLocks
import NetworkSupport

extension RedisStore {
    /// Any error of the client as one for users.
    func translate(_ error: any Error) -> any Error {
        switch error {
        case RequestFailure.cancelled: CancellationError()
        case let failure as RequestFailure: failure.lockError(store: label)
        case let error as RESPError: error.lockError(store: label, doing: "a script")
        case let error as TooFewReplicas: LockError.storeFailed(store: label, reason: error.reason)
        default: error
        }
    }

    /// Runs `body`, and translates its errors for users.
    func translatingErrors<Value: Sendable>(_ body: () async throws -> Value) async throws -> Value {
        do { return try await body() } catch { throw translate(error) }
    }
}
