import DistributedLocks
import Testing

@testable import KubernetesLocks

/// When a request to the Kubernetes API server is retried after a 401. New credentials are tried at once, but only
/// once, since some credential plugins print another token each time.
@Suite struct RetryPolicyTests {
    /// `milliseconds` has the pauses after failures at 0, 8 and 100 s; `nil` is no retry. `unauthorized` is a 401 after
    /// an earlier success, which a patient caller (a waiter or a release) retries with growing pauses.
    @Test(arguments: [(APIFailure.Kind.final, [0, nil, nil]), (.unauthorized, [0, 2_500, 4_500])])
    func `Only the first 401 with new credentials is retried without a pause`(
        kind: APIFailure.Kind,
        milliseconds: [Int?]
    ) {
        var policy = RetryPolicy(isPatient: true, random: .system)
        var failure = APIFailure(kind, .denied(store: "s", reason: "401"))
        failure.hasNewCredentials = true
        let pauses = [0, 8, 100].map { seconds in
            let now = LeaseClock.Instant(offset: .seconds(seconds))
            return policy.retryTime(after: failure, at: now).map(now.duration(to:))
        }
        #expect(pauses == milliseconds.map { $0.map { Duration.milliseconds($0) } })
    }
}
