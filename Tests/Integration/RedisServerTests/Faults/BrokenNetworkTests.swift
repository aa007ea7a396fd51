import Testing

@testable import ServerSupport

/// Two clients contend for a lock while a proxy breaks the network at random. AllStoresTests runs this scenario on
/// every store, with the installed Redis; this suite adds Redis 6, Redis 8 and Valkey 9. The checks are in
/// `contendOnBrokenNetwork`, which needs a lease of about a second.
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
