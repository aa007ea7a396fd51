extension LockService {
    /// How many names are read at a time.
    private static let reportWidth = 64

    /// The holders, waiters and last runs of some names in the text format of Prometheus, for a `/metrics` route. Idle
    /// names are reported, too, so that alerts have data. docs/operating/monitoring.md lists the metrics.
    ///
    /// - Throws: The errors of ``status(of:)-(LockName)`` and ``DistributedLock/lastRun()``.
    public func prometheusText(of names: [String]) async throws -> String {
        try await prometheusText(of: names.map { try LockName($0) })
    }

    /// The same for all names that are held or waited for.
    ///
    /// - Throws: The errors of ``list()`` and ``DistributedLock/lastRun()``.
    public func prometheusText() async throws -> String {
        try await report(list()) { $0 }
    }

    /// The same for names in any encoding.
    package func prometheusText(of names: [LockName]) async throws -> String {
        try await report(Set(names).sorted()) { try await self.status(of: $0) }
    }

    private func report<Item: Sendable>(
        _ items: [Item],
        _ status: @escaping @Sendable (Item) async throws -> LockStatus
    ) async throws -> String {
        var subjects: [PrometheusText.Subject] = []
        for batch in items.batches(of: Self.reportWidth) {
            try await withThrowingTaskGroup(of: PrometheusText.Subject.self) { group in
                for item in batch {
                    group.addTask {
                        let status = try await status(item)
                        let run = self.keeper.capabilities.keepsNotes ? try await self.lock(status.name).lastRun() : nil
                        // These have other names, to which the user of a plain lock may have no access.
                        async let failureRead = try? self.lock(status.name).lastFailure()
                        let sequence = try? await self.lock(status.name).highestSequence()
                        let failure = await failureRead
                        return PrometheusText.Subject(
                            status: status,
                            lastRun: run,
                            sequence: sequence,
                            failure: failure
                        )
                    }
                }
                for try await subject in group { subjects.append(subject) }
            }
        }
        try Task.checkCancellation()
        subjects.sort { $0.status.name < $1.status.name }
        return PrometheusText(subjects: subjects, now: configuration.wallClock.now).text
    }
}
