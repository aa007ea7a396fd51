import DistributedLocksTesting
import Testing

@testable import DistributedLocks

@Suite struct OnceWaitTests {
    @Test func `Only an at-most-once start leaves the queue when its slot runs`() async throws {
        let scene = OnceScene()
        let client = scene.clients(1)[0]
        let (lock, other) = (try client.lock, try await client.lock.acquire())
        var tasks: [Task<OnceResult<Void>, any Error>] = []
        for (slot, guarantee) in [
            ("a", OnceGuarantee.atMostOnce), ("a", .atMostOnce), ("a", .atLeastOnce), ("b", .atMostOnce),
        ] {
            tasks.append(
                Task {
                    try await lock.once(in: slot, guarantee: guarantee, timeout: nil) { _ in
                        try await scene.clock.sleep(for: .seconds(1_000))
                    }
                }
            )
            await scene.clock.advance(by: .zero)
        }
        await other.release()
        await scene.clock.advance(by: .seconds(1))
        try #require(try await client.service.status(of: "nightly").waiters.count == 2)
        #expect(try await tasks[1].value.earlierRun?.isUnderWay == true)
        await scene.clock.advance(by: .seconds(120))
        let reads = client.line.callCount(of: .note)
        await scene.clock.advance(by: .seconds(60))
        #expect(client.line.callCount(of: .note) == reads + 2)
        await client.service.close()
    }
}
