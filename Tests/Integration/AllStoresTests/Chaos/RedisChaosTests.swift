import DistributedLocks
import Foundation
import RedisLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Many processes, of this library and of others, on real servers with which all kinds of things go wrong: see
/// `scripts/chaos`.
@Suite(.serialized) struct RedisChaosTests {
    @Test func `One server`() async throws {
        var options = ChaosOptions()
        options.names = ["lock:x", "y", "z"]
        let kind = ProcessInfo.processInfo.environment["DLOCK_CHAOS_SERVER"].flatMap(ServerKind.init) ?? .system
        var start = TestRedisServer.Options(persistence: .appendOnly)
        start.accessRules = RedisChaosFaults.accessRules
        // The other servers bring C libraries of their own.
        start.clock = try await blocking { try FakeClock() }
        start.disk = try SmallDisk(megabytes: 64)
        try await TestRedisServer.with(kind, start) { [options] server in
            let passwords = TemporaryFolder()
            let file = try passwords.file("password", "p0\n")
            try await closing(LockService(try RedisStore(server.url + TestRedisServer.noPause))) { service in
                let faults = RedisChaosFaults(
                    server: server,
                    passwords: passwords,
                    service: service,
                    names: options.allNames
                )
                try await ChaosRun.run(
                    ProxiedRedis.self,
                    ports: [server.port],
                    options,
                    url: { "redis://alice@\($0)?password-file=\(file)&timeout=1s&connect-timeout=1s&restart-grace=2s" },
                    faults: faults.all,
                    peers: try Self.peers(on: server, options.duration),
                    remains: { try await options.remains(at: server.url, server.remainsOfLocks) }
                ).check()
            }
        }
    }

    @Test func `A client that does not take the lock is found`() async throws {
        var options = ChaosOptions()
        (options.duration, options.names, options.sharedNames) = (.seconds(2), ["x"], [:])
        try await TestRedisServer.with { [options] server in
            let log = try ContestLog()
            let peer = try PeerProcess.contend(
                .redisPy,
                port: server.port,
                key: "x",
                seconds: 2,
                log: log,
                isBroken: true
            )
            let report = try await ChaosRun.run(
                at: [ChaosPlace(server.url)],
                options,
                faults: [],
                peers: [ChaosPeers("x", log, [peer])],
                remains: { [] }
            )
            #expect(report.violations.contains { $0.hasPrefix("exclusion") })
        }
    }

    @Test func `The text of an expired reader is harmless, but a live reader and a hash without expiry are found`()
        async throws
    {
        try await TestRedisServer.with { server in
            func remains() async throws -> [String] {
                try await ChaosOptions().remains(at: server.url, server.remainsOfLocks)
            }
            try await closing(LockService(try RedisStore(server.url))) { service in
                let reader = try await service.readWriteLock("table").read.acquire().detach(ttl: .seconds(600))
                #expect(try await remains() == ["table"])

                try await server.command(["PEXPIRE", "table", "0"])
                #expect(try await remains() == [])
                #expect(try await server.remainsOfLocks() == ["{table}:dlock:clients held:\(reader.owner)"])
                #expect(try await service.status(of: "table").holders.isEmpty)
                #expect(try await service.list().isEmpty)

                try await server.command(["PERSIST", "{table}:dlock:clients"])
                #expect(try await remains() == ["{table}:dlock:clients for ever"])
            }
        }
    }

    /// Each library contends for `lock:x`, two of them for `y` as well.
    private static func peers(on server: TestRedisServer, _ duration: Duration) throws -> [ChaosPeers] {
        let programs = PeerProcess.Program.allCases
        return try [("lock:x", programs), ("y", [.redisPy, .redlockNG])].map { name, programs in
            let log = try ContestLog()
            let processes = try programs.map {
                let seconds = duration / .seconds(1)
                return try PeerProcess.contend($0, port: server.port, key: name, seconds: seconds, log: log)
            }
            return ChaosPeers(name, log, processes)
        }
    }

    @Test func `A primary and its replica, with replicas=1`() async throws {
        var options = ChaosOptions()
        options.names = ["x", "y", "z"]
        try await RedisPair.with { [options] pair in
            let ports = pair.ports.map { "127.0.0.1:\($0)" }
            let urls = [ports, ports.reversed()].map {
                "redis://\($0.joined(separator: ","))?replicas=1&replica-timeout=500ms&timeout=1s&connect-timeout=1s&restart-grace=off"
            }
            let report = try await ChaosRun.run(
                at: urls.map { ChaosPlace($0) },
                options,
                faults: pair.faults,
                peers: [try ChaosPeers(commandsAt: urls[0], "z", for: options.duration)],
                remains: { try await options.remains(at: pair.primary.url, pair.primary.remainsOfLocks) }
            )
            report.check()
        }
    }
}
