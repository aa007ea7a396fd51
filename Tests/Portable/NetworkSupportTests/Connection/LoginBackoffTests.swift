import DistributedLocks
import Testing

@testable import NetworkSupport

@Suite struct LoginBackoffTests {
    /// The seconds of the logins, which are all denied.
    private func logins(password: (Duration) -> String) -> [Double] {
        var (backoff, times) = (LoginBackoff(longestPause: .seconds(65)), [Double]())
        for now in (0..<400).map({ LeaseClock.Instant(offset: .milliseconds(500) * $0) })
        where backoff.denial(at: now, passwords: [password(now.offset)]) == nil {
            times.append(now.offset.seconds)
            backoff.denied(ConnectionFailure(.denied, "no"), at: now)
        }
        return times
    }

    @Test func `The same password is tried fewer than ten times in 150 seconds`() {
        #expect(logins { _ in "old" } == [0, 0.5, 2.5, 6.5, 10.5, 14.5, 18.5, 22.5, 87.5, 152.5])
    }

    @Test func `A changed password is tried at once`() {
        #expect(logins { $0 < .seconds(70) ? "old" : "new" }.suffix(3) == [22.5, 70, 135])
    }
}
