import DistributedLocks
import DistributedLocksTesting
import Foundation
import NetworkTestSupport
import TestSupport
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import ServerSupport

/// Runs the conformance suite, the checks that every lock store must pass, on the Redis store under the restrictions of
/// managed services. A `ServiceProfile` is a proxy in front of a real server that imposes some of them: the keys of a
/// script in one hash slot, only declared keys, or no administrative commands.
@Suite struct ManagedRedisConformanceTests {
    /// All restrictions at once; with `--soak` also each by itself.
    private static let profiles =
        [ServiceProfile(ServiceProfile.conforming)]
        + sized([], soak: ServiceProfile.conforming)

    /// Dragonfly and Garnet run scripts on Lua 5.4, while Redis has 5.1. The fake server uses this library to imitate
    /// them.
    private static let lua54 = Result { try Lua54.library(LuaHost.init(library:)) }

    private func run(_ check: ConformanceCheck, at address: String) async throws {
        var fixture = StoreFixture { try RedisStore(RedisConfiguration(url: "redis://\(address)"), logger: .quiet) }
        fixture.shortTTL = .milliseconds(600)
        fixture.rounds = 10
        fixture.limit = waitTimeout
        try await check.run(on: fixture).cancelTestIfSkipped()
    }

    @Test(arguments: profiles, StoreConformance.checks)
    func conforms(_ profile: ServiceProfile, _ check: ConformanceCheck) async throws {
        try await TestRedisServer.with { server in
            try await profile.with(server) { try await run(check, at: $0.address) }
        }
    }

    @Test(arguments: StoreConformance.checks)
    func `The Redis store conforms on a server with Lua 5.4`(_ check: ConformanceCheck) async throws {
        let lua = try await blocking { try Self.lua54.get() }
        try await LoopbackServers.with(count: 1, { FakeRedis(FakeOptions(lua: lua)) }) {
            try await run(check, at: $0.addresses)
        }
    }
}
