import DistributedLocks
import TestSupport
import Testing

@testable import RedisLocks
@testable import ServerSupport

/// A cancelled acquire must end without waiting for the Redis server, and leave the lock usable.
///
/// `scene.cancel` starts its body, has a proxy hold the matching command or its reply (`moment`), and cancels the body
/// then. `expectHealthy` checks that two clients can take the lock in turn, with growing tokens, and that nothing is
/// left in the server.
@Suite struct CancellationTests {
    @Test(arguments: RequestMoment.allCases, ["CLIENT", "SUBSCRIBE", "PUBLISH"])
    func `A request that is cancelled during the Redis handshake leaves nothing behind`(
        _ moment: RequestMoment,
        _ command: String
    ) async throws {
        try await RedisScene.with(isConnected: false) { scene in
            try await scene.cancel(moment, { $0.name == command }) { try await scene.lock.acquire() }.expectCancelled()
            try await scene.expectHealthy()
        }
    }

    /// Without a `LockService`, the caller has to release the cancelled request itself. `isTaken` makes the request
    /// queue behind another holder.
    @Test(arguments: RequestMoment.allCases, [true, false])
    func `A direct acquire on the Redis store ends at once when it is cancelled`(
        _ moment: RequestMoment,
        _ isTaken: Bool
    ) async throws {
        try await RedisScene.with { scene in
            let obstacle = isTaken ? try await scene.otherLock.acquire() : nil
            let request = try RedisScene.request()
            let result = try await scene.cancel(moment, { $0.runs(.acquire) }) {
                try await scene.store.acquire(request)
            }
            result.expectCancelled()
            try await waitForSuccess(of: "a release") { try await scene.store.release(request.claim) }
            #expect(try await scene.store.release(request.claim) == .notFound)
            try await scene.waitUntilQueued(0)
            #expect(try await scene.remains() == (isTaken ? [RedisScene.name] : []))
            await obstacle?.release()
            try await scene.expectHealthy(after: obstacle?.fencingToken)
        }
    }
}
