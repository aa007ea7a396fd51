import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import NetworkSupport

/// A client remembers its latest confirmed releases, to send them again after a failover that may have lost them. That
/// memory must stay bounded.
@Suite struct RecentReleasesTests {
    @Test func `Recent releases are bounded in number and age, and the latest comes first`() throws {
        let start = ManualClock().now
        let name = try LockName("a")
        var recent = RecentReleases()
        let claims = (0..<RecentReleases.capacity + 3).map {
            LockClaim(name: name, mode: .exclusive, owner: OwnerID(high: 1, low: UInt64($0)))
        }
        for claim in claims { recent.add(.init(claim: claim, time: start)) }
        #expect(recent.all(at: start).map(\.claim) == claims.dropFirst(3).reversed())
        recent.add(.init(claim: claims[0], time: start.advanced(by: .seconds(1))))
        #expect(recent.all(at: start.advanced(by: RecentReleases.lifetime)).map(\.claim) == [claims[0]])
    }
}
