extension NamedStore {
    /// Checks whether the store is fit to hold locks: how it is configured, and whether a trial lock works.
    ///
    /// Touches no other lock, and removes what it has created, even if the task is cancelled. A store without
    /// ``checks`` gets the trial alone.
    ///
    /// - Parameter checkup: The lease TTL of the locks.
    /// - Returns: The findings. A store that cannot be used is a finding, too.
    /// - Throws: `CancellationError`.
    public func diagnose(_ checkup: Checkup = Checkup()) async throws -> [Finding] {
        let findings =
            if let checks {
                await checks(checkup)
            } else {
                [await checkup.trial(of: checkup.scratchName()) { _ in try open(checkup.logger) }]
            }
        try Task.checkCancellation()
        return findings
    }
}
