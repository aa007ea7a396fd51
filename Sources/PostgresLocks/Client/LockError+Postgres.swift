import DistributedLocks
import NetworkSupport

extension PostgresError {
    /// Whether one request of a batch may have caused it.
    var isAboutData: Bool { ["22", "23"].contains(code.prefix(2)) }

    /// The server has become read-only, the schema is gone, or the connection has been replaced. Nothing was changed.
    var needsNewConnection: Bool { ["25006", "3F000", "DL003"].contains(code) }

    /// The server has waited too long, for a lock or for its standby.
    var isStall: Bool { ["40003", "55P03", "57014"].contains(code) }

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
    /// Any error of the driver, for users.
    init(_ error: any Error, store: String) {
        switch error {
        case let error as LockError: self = error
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
    init(inHandshake error: any Error) {
        self = error as? ConnectionFailure ?? ConnectionFailure(LockError(error, store: ""))
    }
}
