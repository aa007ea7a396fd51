import DistributedLocks
import NetworkSupport

extension RedisStore {
    /// Any error of the client as one for users. In a cluster it names the node that has the slot.
    func translate(_ error: any Error, in slot: Int?) -> any Error {
        let translated: LockError
        switch error {
        case RequestFailure.cancelled: return CancellationError()
        case is RequestFailure where queue.isClosed: return LockError.closed(store: label)
        case let failure as RequestFailure: translated = failure.lockError(store: label)
        case let error as RESPError: translated = error.lockError(store: label, doing: "a script")
        case let error as UnconfirmedWrite:
            translated = .storeFailed(store: label, reason: error.reason).caused(by: .unconfirmed)
        case let error as UnkeptWrite: translated = .storeFailed(store: label, reason: error.reason)
        case let error as PauseRefusal: translated = error.pause.error(store: label)
        case is MissingMajority: translated = .unreachable(store: label, reason: MissingMajority.reason)
        default: return error
        }
        guard let node = slot.flatMap(calls.router.target)?.node else { return translated }
        return switch translated {
        case .unreachable(let store, let reason): LockError.unreachable(store: store, reason: "\(node): \(reason)")
        case .storeFailed(let store, let reason): LockError.storeFailed(store: store, reason: "\(node): \(reason)")
        case .denied(let store, let reason): LockError.denied(store: store, reason: "\(node): \(reason)")
        default: translated
        }
    }

    /// Runs `body`, and translates its errors for users.
    func translatingErrors<Value: Sendable>(
        in slot: Int?,
        _ body: () async throws -> Value
    ) async throws -> Value {
        do { return try await body() } catch { throw translate(error, in: slot) }
    }
}
