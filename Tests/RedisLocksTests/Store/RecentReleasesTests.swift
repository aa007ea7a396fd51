import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import RedisLocks

@Suite struct RecentReleasesTests {
    @Test func `Releases are bounded in number and age, and the latest comes first`() throws {
        let start = ManualClock().now
        let keys = try LockKeys(LockName("a"), prefix: "", isClustered: false)
        var recent = RecentReleases()
        let owners = (0..<RecentReleases.capacity + 3).map { OwnerID(high: 1, low: UInt64($0)) }
        for owner in owners { recent.add(.init(owner: owner, keys: keys, time: start)) }
        #expect(recent.all(at: start).map(\.owner) == owners.dropFirst(3).reversed())
        recent.add(.init(owner: owners[0], keys: keys, time: start.advanced(by: .seconds(1))))
        #expect(recent.all(at: start.advanced(by: RecentReleases.lifetime)).map(\.owner) == [owners[0]])
    }
}
