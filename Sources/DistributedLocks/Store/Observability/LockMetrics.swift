import Metrics

/// The metrics of a service. Resolved once, when the service is made.
final class LockMetrics: Sendable {
    private let waitTimers: [AcquireOutcome: Timer]
    private let holdTimer: Timer
    private let lossCounter: Counter
    private let renewalsConfirmed: Counter
    private let renewalsRefused: Counter
    private let renewalsUnknown: Counter

    /// `nil` without a metrics backend.
    init?(store: String, factory: any MetricsFactory) {
        guard !(factory is NOOPMetricsHandler) else { return nil }
        func dimensions(_ more: (String, String)...) -> [(String, String)] { [("store", store)] + more }
        func renewals(_ result: String) -> Counter {
            Counter(label: "lock.renewals", dimensions: dimensions(("result", result)), factory: factory)
        }
        waitTimers = Dictionary(
            uniqueKeysWithValues: AcquireOutcome.allCases.map { outcome in
                let dimensions = dimensions(("outcome", outcome.rawValue))
                return (outcome, Timer(label: "lock.acquire", dimensions: dimensions, factory: factory))
            }
        )
        holdTimer = Timer(label: "lock.hold", dimensions: dimensions(), factory: factory)
        lossCounter = Counter(label: "lock.losses", dimensions: dimensions(), factory: factory)
        renewalsConfirmed = renewals("confirmed")
        renewalsRefused = renewals("refused")
        renewalsUnknown = renewals("unknown")
    }

    /// An acquire ended after `wait`.
    func acquireEnded(_ outcome: AcquireOutcome, after wait: Duration) {
        waitTimers[outcome]?.record(duration: wait)
    }

    /// A lease has ended: lost for `reason`, or released if that is `nil`.
    func ended(lost reason: LossReason?, heldFor time: Duration) {
        holdTimer.record(duration: time)
        if reason != nil { lossCounter.increment() }
    }

    /// A renewal was answered.
    func renewed(_ answer: Renewal) {
        switch answer {
        case .confirmed: renewalsConfirmed.increment()
        case .refused: renewalsRefused.increment()
        case .unknown: renewalsUnknown.increment()
        }
    }
}
