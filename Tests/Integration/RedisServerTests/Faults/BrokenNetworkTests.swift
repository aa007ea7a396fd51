import Testing

@testable import ServerSupport

/// Two clients contend for a lock while a proxy breaks the network at random. All stores share this scenario; here it
/// runs on Redis 6, Redis 8 and Valkey 9, besides the installed Redis. The scenario needs a lease of about a second.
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
