import DistributedLocks
import Testing

@testable import KubernetesLocks

@Suite struct RetryPolicyTests {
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
