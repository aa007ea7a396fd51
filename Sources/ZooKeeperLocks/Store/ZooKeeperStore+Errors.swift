import DistributedLocks
import NetworkSupport

extension ZooKeeperStore {
    /// Runs `body`, and translates its errors for users.
    func translatingErrors<Value>(_ body: () async throws -> Value) async throws -> Value {
        do { return try await body() } catch { throw translate(error) }
    }

    /// Any error of the client as one for users.
    func translate(_ error: any Error) -> any Error {
        switch error {
        case RequestFailure.cancelled: CancellationError()
        case is RequestFailure where claims.isClosed: LockError.closed(store: label)
        case let failure as RequestFailure: failure.lockError(store: label)
        case let error as ServerError: translate(error)
        case ClaimFailure.server(let error): translate(error)
        case ClaimFailure.request(let failure): translate(failure)
        case ClaimFailure.otherLimit(let limit, let wanted):
            LockError.invalid("the semaphore is in use with \(limit) permits; \(wanted) were requested")
        case ClaimFailure.unexpected(let reason): LockError.storeFailed(store: label, reason: reason)
        default: error
        }
    }

    func translate(_ error: ServerError) -> LockError {
        switch error {
        case .noAuth:
            .denied(
                store: label,
                reason:
                    "no permission for the nodes of the lock; it needs read, write, create and delete on them; \(configuration.permissionAdvice) \(error.cause)"
            )
        case .sessionClosedRequireSASL:
            .denied(
                store: label,
                reason: "the server requires authentication; \(configuration.loginAdvice) \(error.cause)"
            )
        case .invalidACL:
            .denied(store: label, reason: "the server refuses the ACL; \(configuration.creatorAdvice) \(error.cause)")
        case .authFailed: .denied(store: label, reason: "\(error)")
        case .unimplemented:
            .storeFailed(
                store: label,
                reason: "it does not know a request that is needed; ZooKeeper 3.5 or later has it \(error.cause)"
            )
        case .noChildrenForEphemerals:
            .storeFailed(
                store: label,
                reason: "the node of the lock is an ephemeral node of some session; choose another name \(error.cause)"
            )
        case .quotaExceeded: .storeFailed(store: label, reason: "the quota of the nodes is exceeded \(error.cause)")
        default: .storeFailed(store: label, reason: "it answers: \(error)")
        }
    }
}
