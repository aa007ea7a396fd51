import Testing

@testable import ZooKeeperLocks

@Suite struct XidTests {
    @Test func `The numbers that mean something else`() {
        #expect([Xid.event, Xid.ping, Xid.auth, Xid.setWatches] == [-1, -2, -4, -8])
    }
}
