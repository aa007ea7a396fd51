/// What the owner reports about the body of a job, in its `release`.
enum RunOutcome: String, Sendable, CaseIterable {
    case succeeded
    case failed
    /// The body has not begun, so the period still needs its run. A withdrawal can cross the grant in the pipe.
    case notStarted = "not_started"
}
