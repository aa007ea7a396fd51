import DistributedLocks
import Testing

@testable import DLockCommands

/// `Blockers` picks, from a lock's status, the holders and waiters that keep a request from that lock. Those that are
/// not in the way must not be blamed. `isRefused` says that the request gave up at this name; a request for several
/// names may never have tried the others.
@Suite struct BlockersTests {
    @Test(arguments: [(false, LockMode.shared, 1), (true, .exclusive, 1), (true, .shared, 0)])
    func `At a name that was not tried, only a conflicting holder is a blocker`(
        shared: Bool,
        held: LockMode,
        count: Int
    ) throws {
        let name = try LockName("x")
        let status = LockStatus(name: name, holders: [.init(holder: Holder(), mode: held)])
        #expect(Blockers(of: Request(name: name, shared: shared), in: status, isRefused: false).holders.count == count)
    }

    /// A pool is a set of named resources. If the wanted one is held ("a"), its holder explains the refusal. If it is
    /// free ("b"), only an earlier waiter that can use it does.
    @Test(arguments: [("a", 0), ("b", 1)])
    func `The waiters of a pool are blockers only while the wanted resource is free`(resource: String, count: Int)
        throws
    {
        let name = try LockName("x")
        let participant = LockStatus.Participant(holder: Holder(), mode: .shared)
        var status = LockStatus(name: name, holders: [participant], waiters: [participant])
        status.holders[0].resource = "a"
        status.waiters[0].wantedCount = 1
        let request = Request(name: name, pool: PoolArguments(resources: [resource]))
        #expect(Blockers(of: request, in: status, isRefused: true).waiters.count == count)

        status.waiters[0].wantedResources = ["c"]
        #expect(Blockers(of: request, in: status, isRefused: true).waiters.isEmpty)
    }
}
