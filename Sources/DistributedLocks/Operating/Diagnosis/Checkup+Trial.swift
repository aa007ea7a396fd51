extension Finding.Check {
    /// Whether a lock works.
    package static let trial = Self(
        "trial",
        why: "A lock must exclude other clients, and reach the next waiter. Each use of it costs the time shown."
    )
}

extension Finding {
    /// Stands for a trial that would fail, and might leave something behind.
    package static let skippedTrial = Check.trial.unseen("no lock was tried", remedy: "Fix the other findings first.")
}

extension Checkup {
    /// Tries a lock with several clients.
    ///
    /// - Parameters:
    ///   - name: A name that no other program uses.
    ///   - other: A second one, for stores whose leases expire. By default it is made from the first.
    ///   - open: Opens the client with a number, from 0. Every client is closed in the end.
    /// - Returns: The finding.
    package func trial(of name: String, and other: String? = nil, _ open: (Int) throws -> any LockStore) async
        -> Finding
    {
        do {
            return try await Trial(self, name: LockName(name), other: LockName(other ?? "\(name)-2")).run(open)
        } catch {
            return Finding.Check.trial.unfit("\(error)", remedy: "Fix what the error names.")
        }
    }
}
