import Testing

@testable import ServerSupport

/// The shared scenario on the other servers.
@Suite(.timeLimit(.minutes(10))) struct BrokenNetworkTests {
    @Test(arguments: zip([ServerKind.redis6, .redis8, .valkey9], [1, 2, 3] as [UInt64]))
    func `On a broken network Redis holders exclude each other, tokens grow, and no key is left`(
        _ kind: ServerKind,
        seed: UInt64
    )
        async throws
    {
        try await RedisScene.with(kind, requestTimeout: .milliseconds(800), ttl: .seconds(1)) {
            try await $0.contendOnBrokenNetwork(seed: seed)
        }
    }
}
