import DistributedLocks

extension LockError {
    /// Whether this is a conflict with a restart grace. `--quiet` does not hide it, since no other machine does the
    /// work either.
    var isCausedByRestartGrace: Bool {
        switch self {
        case .busy(_, let contention), .timedOut(_, _, let contention):
            contention.holders.contains(where: \.isRestartGrace)
        default: false
        }
    }
}
