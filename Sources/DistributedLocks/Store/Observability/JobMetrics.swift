import Metrics

/// The metrics of periodic jobs. Like ``LockMetrics`` they have no dimension for the name, whose values are unbounded.
struct JobMetrics: Sendable {
    private let succeededRuns: Counter
    private let failedRuns: Counter
    private let missedPeriods: Counter

    /// `nil` without a metrics backend.
    init?(store: String, factory: any MetricsFactory) {
        guard !(factory is NOOPMetricsHandler) else { return nil }
        func runs(_ result: String) -> Counter {
            Counter(label: "lock.job.runs", dimensions: [("store", store), ("result", result)], factory: factory)
        }
        succeededRuns = runs("succeeded")
        failedRuns = runs("failed")
        missedPeriods = Counter(label: "lock.job.missed", dimensions: [("store", store)], factory: factory)
    }

    /// A body has returned.
    func runSucceeded() { succeededRuns.increment() }

    /// A body has thrown.
    func runFailed() { failedRuns.increment() }

    /// So many periods have ended without a run.
    func missed(_ count: Int) { missedPeriods.increment(by: count) }
}
