import DistributedLocks
import Testing

@testable import DLockCommands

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
