import Testing

@testable import RedisLocks

@Suite struct ReplicationIdentityTests {
    private static let zeros = String(repeating: "0", count: 40)
    private static let first = String(repeating: "a", count: 40)
    private static let second = String(repeating: "b", count: 40)

    private static func info(_ current: String, _ former: String) -> String {
        "# Replication\r\nrole:master\r\nmaster_replid:\(current)\r\nmaster_replid2:\(former)\r\nmaster_repl_offset:0\r\n"
    }

    @Test func `The reply to INFO gives the current and the former history`() {
        #expect(ReplicationIdentity(info: Self.info(Self.first, Self.zeros)) == .init(current: Self.first))
        let promoted = ReplicationIdentity(info: Self.info(Self.second, Self.first))
        #expect(promoted == .init(current: Self.second, former: Self.first))
    }

    @Test func `A reply without a history gives no identity`() {
        for info in ["", "# Replication\r\nrole:master\r\n", Self.info(Self.zeros, Self.zeros), Self.info("", "")] {
            #expect(ReplicationIdentity(info: info) == nil, "\(info)")
        }
    }

    @Test func `Two servers are related if they have one history in common`() {
        let old = ReplicationIdentity(current: "1")
        let promoted = ReplicationIdentity(current: "2", former: "1")
        let promotedNext = ReplicationIdentity(current: "3", former: "2")
        let sibling = ReplicationIdentity(current: "4", former: "1")
        for (one, other) in [(old, old), (old, promoted), (promoted, promotedNext), (promoted, sibling)] {
            #expect(!one.isUnrelated(to: other) && !other.isUnrelated(to: one), "\(one), \(other)")
        }
        for (one, other) in [(old, .init(current: "5")), (old, promotedNext), (old, .init(current: "5", former: "6"))] {
            #expect(one.isUnrelated(to: other) && other.isUnrelated(to: one), "\(one), \(other)")
        }
    }
}
