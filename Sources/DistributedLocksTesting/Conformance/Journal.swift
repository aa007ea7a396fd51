import Synchronization

/// The present step of a check, so that a stuck check can name it.
final class Journal: Sendable {
    let check: String
    private let present = Mutex("the check starts")
    private let failed = Mutex<ConformanceFailure?>(nil)

    init(check: String) {
        self.check = check
    }

    /// The event that is expected now.
    var step: String {
        get { present.withLock { $0 } }
        set { present.withLock { $0 = newValue } }
    }

    /// The failure that the check has found, in case it gets stuck in its clean-up.
    var found: ConformanceFailure? {
        get { failed.withLock { $0 } }
        set { failed.withLock { $0 = newValue } }
    }

    func failure(promised: String, seen: String) -> ConformanceFailure {
        ConformanceFailure(check: check, promised: promised, seen: seen)
    }

    func noResult(after attempts: Int, lastError: any Error) -> ConformanceFailure {
        let failure = lastError as? ConformanceFailure
        let last = failure?.seen ?? "\(lastError)"
        let seen =
            "no result in \(attempts) attempts, since the store or this machine is too slow; the last saw: \(last)"
        return ConformanceFailure(check: check, promised: failure?.promised ?? step, seen: seen)
    }

    func stuck(after limit: Duration) -> ConformanceFailure {
        ConformanceFailure(check: check, promised: step, seen: "nothing of the kind within \(limit)", isStuck: true)
    }
}
