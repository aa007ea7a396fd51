import DistributedLocks
import DistributedLocksTesting
import TestSupport
import Testing

@testable import RedisLocks
@testable import ServerSupport

@Suite struct RedisConformanceTests {
    /// The oldest and the newest server. `ManagedRedisConformanceTests` runs on that of the system.
    @Test(arguments: sized([.redis6, .valkey9], soak: ServerKind.allCases), StoreConformance.checks)
    func conforms(_ kind: ServerKind, _ check: ConformanceCheck) async throws {
        let clock = check.name.hasPrefix("late.clock") ? try await blocking { try FakeClock() } : nil
        try await TestRedisServer.with(kind, TestRedisServer.Options(clock: clock)) { server in
            try await RedisProxy.with(server) { proxy in
                let network = ProxyNetwork(proxy)
                var fixture = StoreFixture {
                    try RedisStore("redis://127.0.0.1:\(network.nextPort(server.port))")
                }
                fixture.shortTTL = .milliseconds(600)
                fixture.rounds = 20
                fixture.limit = waitTimeout
                fixture.network = network
                fixture.setClockBack = { try #require(clock).setBack(by: $0) }
                let outcome = try await check.run(on: fixture)
                try outcome.cancelTestIfSkipped()
            }
        }
    }
}
