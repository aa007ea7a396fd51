import DistributedLocks
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

@Suite struct ReplicationTests {
    /// A service that wants one replica to confirm, at the port of a server.
    private static func makeService(
        _ port: Int,
        ttl: Duration = longLease,
        connectWait: Duration = .seconds(30)
    ) throws -> LockService {
        var configuration = try RedisConfiguration(url: "redis://127.0.0.1:\(port)?restart-grace=off")
        configuration.requiredReplicas = 1
        configuration.replicaTimeout = .milliseconds(300)
        configuration.connectWait = connectWait
        return RedisScene.makeService(try RedisStore(configuration), ttl: ttl)
    }

    /// A replica that has only just got the data does not confirm yet.
    private static func waitUntilConfirming(_ primary: TestRedisServer) async throws {
        let connection = try await primary.connect()
        try await waitUntil("a replica that confirms") {
            _ = try await connection.command(["SET", "written", "1", "PX", "1"])
            return try await connection.command(["WAIT", "1", "100"]).number == 1
        }
    }

    @Test func `A replica knows every grant before it is returned`() async throws {
        try await TestRedisServer.withPair { primary, replica in
            try await Self.waitUntilConfirming(primary)
            let service = try Self.makeService(primary.port)
            for _ in 0..<20 {
                let lease = try await service.lock("job").acquire()
                #expect(try await replica.command(["GET", "job"]).text?.isEmpty == false)
                // One that is handed over is, too.
                let waiter = try await service.lock("job").queue(timeout: nil)
                #expect(await lease.release() == .released)
                let next = try await waiter.value(after: lease)
                let token = try await replica.command(["GET", "{job}:dlock:fence"]).text
                #expect(token == "\(next.fencingToken)")
                #expect(await next.release() == .released)
            }
            await service.close()
        }
    }

    @Test func `Without a replica no lock is granted, and nothing remains`() async throws {
        try await TestRedisServer.with { primary in
            let service = try Self.makeService(primary.port, connectWait: .seconds(3))
            await expectError("storeFailed", saying: "0 of 1 required replicas") {
                try await service.lock("job").acquire()
            }
            try await waitUntil("nothing") { try await primary.command(["EXISTS", "job"]).number == 0 }
            await service.close()
        }
    }

    @Test func `Renewals that no replica confirms do not count, and the lease is lost on time`() async throws {
        try await TestRedisServer.withPair { primary, replica in
            try await Self.waitUntilConfirming(primary)
            let service = try Self.makeService(primary.port, ttl: .seconds(6))
            let lease = try await service.lock("job").acquire()
            try await replica.pause()
            try await waitUntil("doubt") {
                if case .unconfirmed = lease.state { true } else { false }
            }
            try await waitUntil("the loss") { lease.state == .lost(.expired) }
            replica.resume()
            await lease.release()
            let next = try await service.lock("job").acquire(timeout: waitTimeout)
            #expect(next.fencingToken > lease.fencingToken)
            await service.close()
        }
    }

    @Test func `A group waits for a missing replica, as a single lock does`() async throws {
        try await TestRedisServer.with { primary in
            let service = try Self.makeService(primary.port)
            let waiter = Task {
                try await service.lock(all: ["a", "b"]).withLock(timeout: waitTimeout) { $0.leases.count }
            }
            try await waitUntil("a retry") {
                let calls = try await primary.command(["INFO", "commandstats"]).text?.firstMatch(
                    of: /_wait:calls=(\d+)/
                )
                return calls.flatMap { Int($0.1) } ?? 0 > 2
            }
            #expect(try await primary.withReplica { _ in try await waiter.value } == 2)
            await service.close()
        }
    }
}
