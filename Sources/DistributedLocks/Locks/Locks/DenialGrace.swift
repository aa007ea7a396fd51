import Synchronization

/// Decides whether a background service retries after the store has denied access.
///
/// A denial at the first start is a wrong setting. A later one is often a restart of the server or a rotation, which
/// all processes see at once.
final class DenialGrace: Sendable {
    private static let length = Duration.seconds(300)
    /// A denial after so long begins a new series, since an outage lay in between. Retries come at least once a minute.
    private static let longestGap = Duration.seconds(120)

    private let keeper: LeaseKeeper
    /// From the first to the last denial of the present series; `nil` if the store has accepted a request since.
    private let series = Mutex<ClosedRange<LeaseClock.Instant>?>(nil)

    init(_ locks: LockService) {
        keeper = locks.keeper
    }

    /// Records that the store has accepted the service, which ends a series of denials.
    func storeAccepted() {
        keeper.storeAccepted()
        series.withLock { $0 = nil }
    }

    /// Whether an error is a denial that is to be retried. It counts for the present series.
    func tolerates(_ error: LockError) -> Bool {
        guard case .denied = error, keeper.wasAccepted else { return false }
        let now = keeper.clock.now
        let start = series.withLock { series in
            var start = now
            if let series, series.upperBound.duration(to: now) <= Self.longestGap {
                start = min(series.lowerBound, now)
            }
            series = start...now
            return start
        }
        return start.duration(to: now) < Self.length
    }
}

extension LockService {
    /// Records a login that the caller has seen succeed, so that the services of this process retry later denials.
    package func recordAcceptedLogin() {
        keeper.storeAccepted()
    }
}
