import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import DLockCommands

struct ServeStatusTests {
    @Test func `A burst of statuses shares one read, which begins after their requests`() async throws {
        let scene = ServeScene()
        try scene.store.inject(.stalledRequest, into: .status)
        scene.send(#"{"op":"status","id":0,"names":["a"]}"#)
        await scene.clock.advance(by: .milliseconds(1))
        let lease = try await scene.rival.lock("a").acquire()
        for id in 1...50 { scene.send(#"{"op":"status","id":\#(id),"names":["a"]}"#) }
        await scene.clock.advance(by: .milliseconds(1))
        scene.store.resume()
        for id: Int64 in 0...50 { #expect(await scene.reaches("status", for: id)) }
        #expect((Int64(1)...50).allSatisfy { scene.lastLine(of: $0).contains("\(lease.fencingToken)") })
        // A status also reads the queue that the name would have as a pool.
        #expect(scene.store.callCount(of: .status) <= 4)
        await lease.release()
        await scene.session.close()
    }
}
