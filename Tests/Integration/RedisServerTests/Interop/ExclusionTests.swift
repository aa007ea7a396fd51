import DistributedLocks
import RedisLocks
import Testing

@testable import RedisFake
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

@Suite(.timeLimit(.minutes(10)))
struct ExclusionTests {
    @Test(
        arguments: ServerKind.allCases,
        ForeignLock.allCases
    )
    func `A lock of another program is not taken over, renewed or released by our client`(
        _ kind: ServerKind,
        _ foreign: ForeignLock
    ) async throws {
        try await OwnStore.with(kind) { own in
            let claim = own.makeClaim()
            try await foreign.put(at: OwnStore.key, besides: claim.owner, on: own.server)
            let before = try await own.snapshot()
            for waitLimit in [WaitLimit.none, .until(own.store.clock.now.advanced(by: .milliseconds(150)))] {
                let contention = try #require(try await own.acquire(claim, waitLimit: waitLimit).contention)
                #expect(contention.holders.count == 1)
            }
            let renewals = await own.store.renew([RenewalRequest(claim: claim, ttl: .seconds(3_600))])
            guard case .refused? = renewals.first else {
                Issue.record("\(renewals)")
                return
            }
            #expect(try await own.store.release(claim) == .notFound)
            #expect(try await before.isKept(by: own.snapshot()))
        }
    }

    @Test(
        arguments: ServerKind.allCases,
        ForeignLock.allCases
    )
    func `A forced release of another program's lock gives it to our first waiter`(
        _ kind: ServerKind,
        _ foreign: ForeignLock
    ) async throws {
        try await OwnStore.with(kind) { own in
            let (store, claims) = (own.store, [own.makeClaim(), own.makeClaim()])
            try await foreign.put(at: OwnStore.key, besides: claims[0].owner, on: own.server)
            #expect(try await store.list().isEmpty, "no client of ours has ever asked for it")
            #expect(try await store.status(of: own.name).holders.count == 1)
            let waiters = [try await own.wait(claims[0]), try await own.wait(claims[1])]
            let listed = try await store.list()
            #expect(listed.map(\.name) == [own.name])
            #expect(listed.first?.holders.count == 1)
            #expect(listed.first?.waiters.map(\.owner) == claims.map(\.owner))
            if ![.usual, .hash, .ofOurForm].contains(foreign) {
                // Without an expiry it may be data.
                await expectError("invalid", saying: "DEL") { try await store.forceRelease(own.name, from: .any) }
                try await own.server.must("SET", OwnStore.key, "lock", "PX", "900000")
            }
            #expect(try await store.forceRelease(own.name, from: .any).count == 1)
            _ = try await waiters[0].value
            #expect(try await own.server.command(["GET", OwnStore.key]).text?.hasPrefix("\(claims[0].owner) ") == true)
            #expect(try await store.status(of: own.name).waiters.map(\.owner) == [claims[1].owner])
            waiters[1].cancel()
            await #expect(throws: CancellationError.self) { try await waiters[1].value }
        }
    }

    @Test(arguments: ForeignLock.allCases)
    func `A foreign lock in the place of ours is left alone, and our lease is lost`(_ foreign: ForeignLock) async throws
    {
        try await OwnStore.with { own in
            let (server, service) = (own.server, LockService(own.store))
            let lease = try await service.lock(OwnStore.key).acquire()
            let text = try #require(try await server.command(["GET", OwnStore.key]).text)
            let owner = try #require(OwnerID(text.prefix(32)))
            try await foreign.put(at: OwnStore.key, besides: owner, on: server)
            let before = try await own.snapshot()
            try await waitUntil("the loss") { lease.state == .lost(.removed) }
            await lease.release()
            await service.drain()
            let claim = LockClaim(name: own.name, mode: .exclusive, owner: owner)
            #expect(try await own.store.release(claim) == .notFound)
            #expect(try await before.isKept(by: own.snapshot()))
            #expect(try await service.lock(OwnStore.key).tryAcquire() == nil)
            #expect(try await before.isKept(by: own.snapshot()))
        }
    }

    @Test(arguments: PeerProcess.Program.strangers)
    func `A late release of another program does not delete our lock`(_ program: PeerProcess.Program) async throws {
        try await OwnStore.with { own in
            let (server, service) = (own.server, LockService(own.store))
            let key = "lock:x"
            let late = try PeerProcess.hold(program, port: server.port, key: key)
            try await late.line("held")
            #expect(try await service.forceRelease(key).map(\.label) == ["another program's lock"])
            let lease = try #require(try await service.lock(key).tryAcquire())
            let before = try await KeySnapshot(key, on: server)
            late.send()
            do {
                try await late.finished()
                // redlock-ng does not mind.
                #expect(program == .redlockNG)
            } catch is TestFailure {
                #expect(program != .redlockNG)
            }
            // Our client may have renewed it meanwhile.
            #expect(try await before.hasContent(of: KeySnapshot(key, on: server)))
            try lease.checkHeld()
            await lease.release()
            #expect(try await server.command(["EXISTS", key]) == .integer(0))
        }
    }

    /// As RedLock.net extends: it makes the key again if it has gone.
    private static let extendOrMake = """
        local value = redis.call('GET', KEYS[1])
        if not value then
            return redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2]) and 1
        end
        return value == ARGV[1] and redis.call('PEXPIRE', KEYS[1], ARGV[2]) or -1
        """

    @Test func `A program that sets its lock anew to extend it holds it once our client does not`() async throws {
        try await OwnStore.with { own in
            let (server, service) = (own.server, LockService(own.store))
            let lock = try service.lock(OwnStore.key)
            let extend = ["EVAL", Self.extendOrMake, "1", OwnStore.key, "token", "900000"]
            let lease = try await lock.acquire()
            #expect(try await server.command(extend) == .integer(-1))
            try lease.checkHeld()
            await lease.release()
            #expect(try await server.command(extend) == .integer(1))
            let before = try await own.snapshot()
            #expect(try await lock.tryAcquire() == nil)
            #expect(
                try await service.status(of: OwnStore.key).holders.map(\.holder.label) == ["another program's lock"]
            )
            #expect(try await service.list().isEmpty, "no client of ours wants it")
            let waiter = try await lock.queue()
            #expect(try await before.isKept(by: own.snapshot()))
            try await server.command(["DEL", OwnStore.key])
            #expect(try await waiter.value.release() == .released)
        }
    }
}
