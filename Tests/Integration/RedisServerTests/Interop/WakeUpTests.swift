import DistributedLocks
import DistributedLocksTesting
import RedisLocks
import Testing

@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

@Suite(.timeLimit(.minutes(10)))
struct WakeUpTests {
    private static let key = "lock:x"

    private func withClient(_ body: (TestRedisServer, LockService) async throws -> Void) async throws {
        try await TestRedisServer.with { server in
            try await closing(LockService(try RedisStore(server.url))) { try await body(server, $0) }
        }
    }

    @Test(
        arguments: [PeerProcess.Program.redisPy, .classic]
    )
    func `Our waiter gets the lock as soon as another program releases it`(_ program: PeerProcess.Program) async throws
    {
        // On a stopped clock the waiter neither polls nor looks at the end of the lease.
        try await OwnStore.with(clock: ManualClock().leaseClock) { own in
            for _ in 0..<9 {
                let holder = try PeerProcess.hold(program, port: own.server.port, key: OwnStore.key)
                try await holder.line("held")
                let claim = own.makeClaim()
                let waiter = try await own.wait(claim)
                // Sometimes before ours has asked the server to report the key's end, sometimes after.
                try await Task.sleep(for: .milliseconds(Double.random(in: 0...30)))
                #expect(try await own.server.waiterCount(OwnStore.key) == 1)
                holder.send()
                try await holder.finished()
                try await waiter.valueOrTimeout()
                #expect(try await own.store.release(claim) == .removed)
            }
        }
    }

    @Test(
        arguments: [PeerProcess.Program.redisPy, .redlockNG, .classic]
    )
    func `A program that polls gets the lock when our client releases it`(_ program: PeerProcess.Program) async throws {
        try await withClient { server, service in
            let lease = try await service.acquire(Self.key, ttl: longLease)
            let waiter = try PeerProcess.wait(program, port: server.port, key: Self.key)
            try await waitForStranger(on: server)
            #expect(waiter.output == "")
            let released = PeerProcess.now
            await lease.release()
            let acquired = try await waiter.time("acquired")
            try await waiter.finished()
            print("\(program): had the lock \(Double((acquired - released) / 1_000) / 1_000) ms after our release")
            #expect(released < acquired)
        }
    }

    /// A waiter of python-redis-lock sleeps in BLPOP on `lock-signal:NAME`, and looks at the key again only when
    /// something is pushed there, or when its time is up; then it takes the lock, if that is free. Its own kind pushes.
    /// We do not: we leave other keys alone. So it is excluded correctly, but learns of our release late.
    @Test func `A waiter of python-redis-lock sleeps through our release, until its signal or the end of its sleep`()
        async throws
    {
        try await withClient { server, service in
            let lease = try await service.acquire(Self.key, ttl: longLease)
            let waiter = try PeerProcess.wait(.pythonRedisLock, port: server.port, key: Self.key)
            try await waitForStranger(on: server, doing: ["blpop"])
            await lease.release()
            try await Task.sleep(for: .seconds(1))
            #expect(waiter.output == "")
            #expect(try await server.command(["EXISTS", Self.key, "lock-signal:x"]) == .integer(0))
            let signalled = PeerProcess.now
            try await server.command(["LPUSH", "lock-signal:x", "1"])
            #expect(signalled < (try await waiter.time("acquired")))
            try await waiter.finished()
        }
    }

    /// Waits until another program has tried to take the lock.
    private func waitForStranger(
        on server: TestRedisServer,
        doing commands: Set<String> = ["set", "eval", "evalsha"]
    ) async throws {
        try await waitUntil("a client of another library") {
            let clients = try await server.command(["CLIENT", "LIST"]).text ?? ""
            return clients.split(separator: "\n").contains { line in
                let fields = line.split(separator: " ")
                return fields.contains("name=")
                    && fields.contains { field in
                        field.hasPrefix("cmd=") && commands.contains(String(field.dropFirst(4)))
                    }
            }
        }
    }
}
