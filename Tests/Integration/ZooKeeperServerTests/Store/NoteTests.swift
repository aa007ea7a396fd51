import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// Notes in the ensemble.
@Suite(.timeLimit(.minutes(10))) struct NoteTests {
    @Test(arguments: ["escaped", "nested"])
    func `The last run of a lock is no lock, and has the time of the servers`(_ mapping: String) async throws {
        let server = try await SharedZooKeeper.server()
        let url = "zookeeper://\(server.address)\(SharedZooKeeper.freshPath())?path-mapping=\(mapping)"
        let (first, second) = (try ZooKeeperStore(url), try ZooKeeperStore(url))
        let (own, other) = (LockService(first), LockService(second))
        // Before there is any node. Looking for the last run makes none.
        #expect(try await own.lock("jobs/nightly").lastRun() == nil)
        await #expect(throws: ServerError.noNode) {
            try await second.client.send(
                .getData(path: "/dlock-notes"),
                until: second.clock.now.advanced(by: waitTimeout)
            )
        }
        let before = try await second.note(of: LockName("jobs/nightly"))
        #expect(before.bytes.isEmpty)
        #expect(abs(before.storeTime.microseconds - WallClock.system.now.microseconds) < 60_000_000)
        #expect(try await own.lock("jobs/nightly").once(in: "1", timeout: waitTimeout) { _ in 1 } == .ran(1))
        guard case .alreadyDone(let run) = try await other.lock("jobs/nightly").once(in: "1", { _ in 2 }) else {
            Issue.record("it ran twice")
            return
        }
        #expect(run.began >= before.storeTime)
        #expect(try await other.lock("jobs/nightly").lastRun() == run)
        #expect(try await other.list().isEmpty)
        let path = try first.paths.notePath(of: LockName("jobs/nightly"))
        #expect(path == "/dlock-notes/jobs%2Fnightly")
        await own.close()
        await other.close()
    }
}
