import DistributedLocks
import NetworkSupport

// Classifies the server's errors by their SQLSTATE, and translates all errors of the driver into `LockError`.
//
// An error that a retry or a new connection can cure becomes `unreachable`, a missing privilege `denied`, and any other
// error of the server `storeFailed`. The codes that begin with DL are raised by the schema's own routines.

extension PostgresError {
    /// Whether this is a data exception or a constraint violation, which one bad request of a batch can cause.
    var isDataError: Bool { ["22", "23"].contains(code.prefix(2)) }

    /// Whether the server has become read-only, the schema is gone, or a newer connection of this client has replaced
    /// this one. In each case the batch has changed nothing.
    var needsNewConnection: Bool { ["25006", "3F000", "DL003"].contains(code) }

    /// Whether the server has waited too long for a lock or for its synchronous standby.
    var isStall: Bool { ["40003", "55P03", "57014"].contains(code) }

    /// What an operator can do about the error.
    fileprivate var remedy: String? {
        switch code {
        case "42501": "give this role the grants at the top of 'dlock schema'"
        case "53100": "free disk space on the server"
        case "53200": "check the server's memory, and max_locks_per_transaction"
        case "40003", "55P03": "check that the synchronous standby is up, and ask 'dlock doctor' what locks the schema"
        case "57014": "check statement_timeout, and ask 'dlock doctor' what locks the schema"
        case "26000", "42P05": "behind a pooler in transaction mode, use pooler=transaction"
        case "DL004": "name an empty or new schema with lock-schema, or drop what is left of a damaged installation"
        case "DL005": PostgresSchema.publicationAdvice
        case "42703", "42704", "42883", "42P01", "42P10":
            "the schema is damaged or belongs to another program; check lock-schema, and run 'dlock doctor'"
        default: nil
        }
    }
}

extension LockError {
    /// Translates any error of the driver for users.
    init(_ error: any Error, store: String) {
        switch error {
        case let error as LockError: self = error
        case let refusal as PauseRefusal: self = refusal.pause.error(store: store)
        case let failure as RequestFailure: self = failure.lockError(store: store)
        case let failure as ConnectionFailure: self = failure.lockError(store: store)
        case let error as PostgresError where error.isTransient || error.needsNewConnection:
            self = .unreachable(store: store, reason: error.reason(error.remedy))
        case let error as PostgresError where error.code == "42501":
            self = .denied(store: store, reason: error.reason(error.remedy))
        case let error as PostgresError: self = .storeFailed(store: store, reason: error.reason(error.remedy))
        default: self = .storeFailed(store: store, reason: "its answer is malformed; has the schema been changed?")
        }
    }
}

extension ConnectionFailure {
    /// Makes any error of a handshake the failure of that connection attempt.
    init(inHandshake error: any Error) {
        self = error as? ConnectionFailure ?? ConnectionFailure(LockError(error, store: ""))
    }
}
