import DistributedLocks
import DistributedLocksTesting
import RedisLocks
import Testing

@testable import RedisFake
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

@Suite struct ExpiryTests {
    @Test(
        arguments: [(1_000, 1_000), (500, 30_000), (2_500, 300)]
    )
    func `The first waiter gets the lock of a killed process after its lease`(holderTTL: Int, waiterTTL: Int)
        async throws
    {
        try await TestRedisServer.withClients(1) { server, clients in
            let probe = try await ProbeProcess(server.url)
            let token = try await probe.work("a", under: "job \(holderTTL)")
            let line = ServingLine("job")
            for number in 0..<3 { try await line.join(clients[0], number, ttl: .milliseconds(waiterTTL)) }
            try await probe.kill()
            let turns = try await line.finish()
            #expect(turns[0].token > token)
            #expect(try MachineTime.ofLastWork(probe, "a") < MachineTime.of(turns[0].token))
            #expect(turns.map(\.number) == [0, 1, 2])
        }
    }

    @Test func `Waiters keep their places for much longer than their lease`() async throws {
        try await TestRedisServer.withClients(3) { server, clients in
            let lease = try await clients[0].acquire("job", ttl: longLease)
            let line = ServingLine("job")
            for number in 0..<4 { try await line.join(clients[1 + number % 2], number, ttl: .milliseconds(300)) }
            try await ContinuousClock().sleep(for: .seconds(1))
            await lease.release()
            #expect(try await line.finish().map(\.number) == Array(0..<4))
        }
    }

    @Test(arguments: [["PX", "900000"], []])
    func `A waiter looks by itself when the server does not report that another program's lock was deleted`(
        expiry: [String]
    ) async throws {
        let clock = ManualClock()
        try await OwnStore.with(clock: clock.leaseClock) { own in
            try await own.server.must("ACL", "SETUSER", "default", "-client|tracking")
            try await own.server.command(["SET", OwnStore.key, "a stranger"] + expiry)
            let waiter = try await own.wait(own.makeClaim(), ttl: .seconds(12))
            // Long enough for its first look.
            try await Task.sleep(for: .milliseconds(100))
            #expect(try await own.store.status(of: own.name).waiters.count == 1)
            try await own.server.must("DEL", OwnStore.key)
            // A third of its lease.
            clock.jump(by: .seconds(4))
            try await waiter.valueOrTimeout()
        }
    }

    @Test func `A waiter looks by itself when another program's lock expires`() async throws {
        let clock = ManualClock()
        try await OwnStore.with(clock: clock.leaseClock) { own in
            try await own.server.must("ACL", "SETUSER", "default", "-client|tracking")
            try await own.server.must("SET", OwnStore.key, "a stranger", "PX", "1500")
            let waiter = try await own.wait(own.makeClaim())
            try await waitUntil("the expiry") {
                try await own.server.command(["GET", OwnStore.key]).text != "a stranger"
            }
            // The replies to its earlier looks come before this one.
            _ = try await own.store.status(of: own.name)
            // No heartbeat is due yet.
            clock.jump(by: .milliseconds(1_600))
            try await waiter.valueOrTimeout()
        }
    }
}
