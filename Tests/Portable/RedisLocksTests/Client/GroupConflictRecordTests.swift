import DistributedLocks
import TestSupport
import Testing

@testable import RedisLocks

@Suite struct GroupConflictRecordTests {
    private static let now = LeaseClock.continuous.now
    private static let fresh = ("a:1", ReplicationIdentity(current: "1"))
    private static let other = ("b:2", ReplicationIdentity(current: "2"))
    private static let promoted = ("b:2", ReplicationIdentity(current: "2", former: "3"))

    private static func kind(_ record: GroupConflictRecord, after time: Duration = .zero) -> String? {
        record.error(store: "redis://a,b", at: now.advanced(by: time))?.kind
    }

    @Test func `Primaries of one group are no conflict`() {
        let successor = ("b:2", ReplicationIdentity(current: "2", former: "1"))
        #expect(GroupConflict(Self.fresh, successor) == nil)
        #expect(GroupConflict(Self.fresh, Self.fresh) == nil)
    }

    @Test func `The error names both hosts, and says what to do`() throws {
        var record = GroupConflictRecord()
        record.met(try #require(GroupConflict(Self.other, Self.fresh)), at: Self.now)
        let text = "\(record.error(store: "redis://a,b", at: Self.now) as Any)"
        #expect(text.contains("redis://a,b: a:1 and b:2 are primaries of two different replication groups"), "\(text)")
        #expect(text.contains("independent servers in one URL each"), "\(text)")
    }

    @Test func `Two servers that have never followed another one are an error of the configuration at once`() throws {
        var record = GroupConflictRecord()
        #expect(Self.kind(record) == nil && !record.isOpen)
        record.met(try #require(GroupConflict(Self.fresh, Self.other)), at: Self.now)
        #expect(Self.kind(record) == "invalid" && record.isOpen)
    }

    @Test func `A conflict that may be a failover becomes an error of the configuration only when it lasts`() throws {
        let conflict = try #require(GroupConflict(Self.fresh, Self.promoted))
        var record = GroupConflictRecord()
        record.met(conflict, at: Self.now)
        record.roundBegan()
        record.met(conflict, at: Self.now.advanced(by: .seconds(14)))
        #expect(Self.kind(record, after: .seconds(14)) == "unreachable")
        #expect(Self.kind(record, after: .seconds(15)) == "invalid")
    }

    @Test func `A conflict that is settled begins anew when it comes back`() throws {
        let conflict = try #require(GroupConflict(Self.fresh, Self.promoted))
        var record = GroupConflictRecord()
        record.met(conflict, at: Self.now)
        record.settled()
        #expect(!record.isOpen && Self.kind(record, after: .seconds(20)) == nil)
        record.met(conflict, at: Self.now.advanced(by: .seconds(20)))
        #expect(Self.kind(record, after: .seconds(20)) == "unreachable")
    }

    @Test func `A round without a conflict has no error of one`() throws {
        var record = GroupConflictRecord()
        record.met(try #require(GroupConflict(Self.fresh, Self.other)), at: Self.now)
        record.roundBegan()
        #expect(Self.kind(record) == nil && record.isOpen)
    }
}
