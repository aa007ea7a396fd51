import DistributedLocks
import Testing

@testable import RedisFake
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
            let killed = MachineTime.now
            let turns = try await line.finish()
            let wait = MachineTime.of(turns[0].token) - killed
            print("killed with a lease of \(holderTTL) ms, waiter's \(waiterTTL) ms: \(wait / 1_000) ms")
            #expect(wait < Int64(holderTTL) * 1_000 + 1_500_000)
            #expect(turns[0].token > token)
            #expect(try MachineTime.ofLastWork(probe, "a") < MachineTime.of(turns[0].token))
            #expect(turns.map(\.number) == [0, 1, 2])
        }
    }

    @Test func `Waiters keep their places for much longer than their lease`() async throws {
        try await TestRedisServer.withClients(3) { server, clients in
            let lease = try await clients[0].acquire("job", ttl: .seconds(10))
            let line = ServingLine("job")
            for number in 0..<4 { try await line.join(clients[1 + number % 2], number, ttl: .milliseconds(300)) }
            try await ContinuousClock().sleep(for: .seconds(1))
            await lease.release()
            #expect(try await line.finish().map(\.number) == Array(0..<4))
        }
    }

    /// A user with all rights except client-side caching.
    private static let withoutTracking = "user default on nopass ~* &* +@all -client|tracking"

    @Test(arguments: [["PX", "60000"], []])
    func `The server reports that another program's lock was deleted`(expiry: [String]) async throws {
        let median = try await Self.medianDelay(expiry, ttl: .seconds(30))
        print("from another program's DEL to our grant: \(median / 1_000) ms (median)")
        #expect(median < 250_000)
    }

    @Test(
        arguments: [["PX", "60000"], []]
    )
    func `A waiter looks by itself when the server does not report that another program's lock was deleted`(
        expiry: [String]
    ) async throws {
        let median = try await Self.medianDelay(expiry, ttl: .milliseconds(1_500), rules: [Self.withoutTracking])
        print("the same, without tracking, looking every 500 ms: \(median / 1_000) ms (median)")
        #expect(median < 3_000_000)
    }

    @Test(arguments: [[], [withoutTracking]])
    func `A waiter gets the lock when another program's lock expires`(rules: [String]) async throws {
        try await TestRedisServer.withClients(1, .init(accessRules: rules)) { server, clients in
            try await server.command(["SET", "job", "a stranger", "NX", "PX", "700"])
            let start = MachineTime.now
            let lease = try await clients[0].acquire("job", ttl: .seconds(30))
            let wait = MachineTime.of(lease.fencingToken) - start
            print("another program's lock of 700 ms: we have it after \(wait / 1_000) ms")
            #expect(wait < 2_500_000)
            await lease.release()
        }
    }

    /// How long it takes until a waiter has the lock that another program has deleted, in microseconds.
    private static func medianDelay(_ expiry: [String], ttl: Duration, rules: [String] = []) async throws -> Int64 {
        try await TestRedisServer.withClients(1, .init(accessRules: rules)) { server, clients in
            var delays: [Int64] = []
            let stranger = try await server.connect()
            for _ in 0..<7 {
                #expect(try await stranger.command(["SET", "job", "a stranger", "NX"] + expiry) == .status("OK"))
                let line = ServingLine("job")
                try await line.join(clients[0], 0, ttl: ttl)
                // Long enough for whatever it does to notice that.
                try await ContinuousClock().sleep(for: .milliseconds(50))
                #expect(line.count == 0)
                let start = MachineTime.now
                try await stranger.command(["DEL", "job"])
                let turns = try await line.finish()
                delays.append(MachineTime.of(turns[0].token) - start)
            }
            print("delays in µs: \(delays.sorted())")
            return delays.sorted()[delays.count / 2]
        }
    }
}
