extension Holder {
    /// What stands for a server's restart grace in a ``Contention``.
    package static func restartGrace(endingIn time: Duration) -> Holder {
        var grace = Holder(label: "the restart grace, which ends in \(time.shortText)")
        grace.isRestartGrace = true
        return grace
    }
}

extension LockError {
    /// The restart grace that has caused this conflict. Unlike a real holder, it does not do the work instead.
    package var restartGrace: Holder? {
        switch self {
        case .busy(_, let contention), .timedOut(_, _, let contention):
            contention.holders.first(where: \.isRestartGrace)
        default: nil
        }
    }
}
