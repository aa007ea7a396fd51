import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import RedisFake
@testable import RedisLocks

/// A few at a time: everything is in real time, on a machine that may be busy.
@Suite(.serialized) struct FakeConformanceTests {
    @Test(arguments: StoreConformance.checks)
    func `The store passes each check of the conformance suite on the fake server`(_ check: ConformanceCheck)
        async throws
    {
        try await LoopbackServers.with(count: 1, { FakeRedis() }) { server in
            let address = server.addresses
            var fixture = StoreFixture { try RedisStore("redis://\(address)") }
            fixture.shortTTL = .seconds(1)
            fixture.slack = .seconds(2)
            fixture.limit = waitTimeout
            fixture.rounds = 10
            let outcome = try await check.run(on: fixture)
            try outcome.cancelTestIfSkipped()
        }
    }
}
