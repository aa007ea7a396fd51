import DistributedLocks
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

@Suite struct ForcedReleaseTests {
    /// Makes sure that a forced release leaves the holder alone, and names it.
    private static func expectBusy(
        _ scene: StoreScene,
        _ condition: HolderCondition,
        label: String?,
        sourceLocation: SourceLocation = #_sourceLocation
    ) async throws {
        let before = try await scene.server.command(["GET", RedisScene.name]).text
        let name = try LockName(RedisScene.name)
        do {
            let holders = try await scene.stores[2].forceRelease(name, from: condition)
            Issue.record("\(holders) were cut off", sourceLocation: sourceLocation)
        } catch LockError.busy(let busyName, let contention) {
            #expect(busyName == name, sourceLocation: sourceLocation)
            #expect(contention.holders.map(\.label) == [label], sourceLocation: sourceLocation)
        }
        #expect(
            try await scene.server.command(["GET", RedisScene.name]).text == before,
            sourceLocation: sourceLocation
        )
    }

    @Test(arguments: ServerKind.allCases)
    func `Only the holder that is meant is cut off`(_ kind: ServerKind) async throws {
        try await StoreScene.with(kind) { scene in
            let name = try LockName(RedisScene.name)
            let request = try StoreScene.request(label: "first")
            let grant = try await scene.take(request, on: 0)
            let losses = Losses(of: grant)
            let second = try StoreScene.request(label: "second")
            let waiter = try await scene.queue(second, on: 1)
            for condition in [
                .owner(OwnerID(high: 1, low: 2)), .owner(second.claim.owner),
                .token(FencingToken(rawValue: grant.token.rawValue + 1)), .token(FencingToken(rawValue: 0)),
            ] as [HolderCondition] { try await Self.expectBusy(scene, condition, label: "first") }
            #expect(losses.all.isEmpty)

            #expect(try await scene.stores[2].forceRelease(name, from: .token(grant.token)).map(\.label) == ["first"])
            let next = try await waiter.value
            #expect(next.token > grant.token)
            try await waitUntil("the loss") { losses.all == [.revoked] }
            // A repeated forced release names a holder that has lost the lock already.
            try await Self.expectBusy(scene, .token(grant.token), label: "second")
            try await Self.expectBusy(scene, .owner(request.claim.owner), label: "second")

            let cutOff = try await scene.stores[2].forceRelease(name, from: .owner(second.claim.owner))
            #expect(cutOff.map(\.label) == ["second"] && cutOff.first?.heldSince != nil)
            #expect(try await scene.stores[2].forceRelease(name, from: .owner(second.claim.owner)).isEmpty)
            #expect(try await scene.stores[2].forceRelease(name, from: .token(next.token)).isEmpty)
            #expect(try await scene.server.remainsOfLocks().isEmpty)
        }
    }

    @Test func `Another program's lock has neither an owner nor a token`() async throws {
        try await StoreScene.with { scene in
            let request = try StoreScene.request()
            let grant = try await scene.take(request, on: 0)
            _ = try await scene.stores[0].release(request.claim)
            // It begins as if it were ours.
            for value in ["x", "\(request.claim.owner)", "\(request.claim.owner) dlock x"] {
                try await scene.server.command(["SET", RedisScene.name, value, "PX", "60000"])
                try await Self.expectBusy(scene, .owner(request.claim.owner), label: "another program's lock")
                try await Self.expectBusy(scene, .token(grant.token), label: "another program's lock")
            }
            try await scene.server.command(["DEL", RedisScene.name])
            try await scene.server.command(["HSET", RedisScene.name, "a", "1"])
            try await Self.expectBusy(scene, .owner(request.claim.owner), label: "a key of type hash")
        }
    }

    @Test(arguments: NetworkFault.basic)
    func `A lost reply leaves nothing half done, and asking again does no harm to the next`(_ fault: NetworkFault)
        async throws
    {
        try await RedisScene.with(requestTimeout: fault.requestTimeout) { scene in
            let victim = try await scene.otherLock.acquire()
            let owner = try await scene.holdingOwner()
            let third = RedisScene.makeService(try RedisStore(scene.server.url))
            let waiter = try await third.lock(RedisScene.name).queue()
            let outcome = try await fault.strike(in: scene, { $0.runs(.force) }) {
                try await scene.forceRelease(from: .owner(owner))
            }
            #expect(outcome.errorKind == "unreachable")
            if fault == .requestLost { try await victim.waitUntilConfirmed() }
            // If the first request was carried out, the second one named a holder that had lost the lock already.
            #expect(try await scene.repeatForcedRelease(from: owner) == (fault == .requestLost ? 1 : 0))
            let next = try await waiter.value
            try await waitUntil("the loss") { victim.loss == .revoked }
            #expect(next.state == .held)
            try await scene.finish(next)
            await third.close()
        }
    }

    @Test(arguments: ServerKind.allCases)
    func `A claim of a process that was killed is cut off by a fresh store, long before its lease`(
        _ kind: ServerKind
    ) async throws {
        try await TestRedisServer.with(kind) { server in
            try await expectForcedReleaseOfKilledProcess(at: server.url) { try RedisStore(server.url) }
        }
    }

    @Test(arguments: [
        ["RPUSH", "job", "a"], ["SET", "job", "a"], ["HSET", "job", "user", "a"], ["ZADD", "job", "1", "a"],
    ])
    func `A forced release leaves a key that cannot be a lock`(_ command: [String]) async throws {
        try await TestRedisServer.with { server in
            try await server.command(command)
            if command[0] != "SET" { try await server.must("EXPIRE", "job", "900") }
            _ = try await closing(LockService(try RedisStore(server.url))) { client in
                await expectError("invalid", saying: "DEL") { try await client.forceRelease("job") }
            }
            #expect(try await server.command(["EXISTS", "job"]) == .integer(1))
        }
    }
}
