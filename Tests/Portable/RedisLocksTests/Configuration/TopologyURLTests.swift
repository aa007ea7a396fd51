import DistributedLocks
import NetworkSupport
import NetworkTestSupport
import TestSupport
import Testing

@testable import RedisLocks

/// The URLs of Redis Sentinel and Redis Cluster. Sentinels have their own credentials, and may have their own TLS
/// settings; `forSentinels` is the configuration for connections to them. `publicURL` is the URL without passwords.
@Suite struct TopologyURLTests {
    private static let sentinels = ["a", "b"].map { RedisAddress.host($0, port: 26_379) }

    @Test func `A sentinel URL has a default port, the primary's name and a database`() throws {
        let meaning = RedisConfiguration(Self.sentinels) {
            ($0.topology, $0.database, $0.tls) = (.sentinel(RedisSentinels(primaryName: "my/main")), 2, RedisTLS())
        }
        let url = "rediss+sentinel://a:26379,b:26379/my%2Fmain/2"
        try RedisConfiguration.expect("valkeys+sentinel://a,b/my%2Fmain/2", means: meaning, publicURL: url)
        #expect(meaning.label == url)
    }

    @Test func `A cluster URL lists hosts, which get the default port`() throws {
        let meaning = RedisConfiguration([.host("a", port: 6_379)]) { $0.topology = .cluster }
        try RedisConfiguration.expect("valkey+cluster://a/0", means: meaning, publicURL: "redis+cluster://a:6379")
    }

    @Test func `Sentinels never get the password of the servers`() throws {
        let plain = try RedisConfiguration.read("redis+sentinel://user:pw@a/main/2", usual: "usual")
        #expect(plain.forSentinels?.credentials == nil && plain.forSentinels?.database == 0)
        let url = "redis+sentinel://a:26379/main?sentinel-user=watcher&sentinel-password-env=SECRET"
        // The helper `read` supplies an environment in which SECRET is "from it".
        let own = try RedisConfiguration.read(url)
        #expect(own.credentials == nil && own.publicURL == url)
        #expect(
            own.forSentinels?.credentials?.user == "watcher" && own.forSentinels?.credentials?.password == "from it"
        )
    }

    @Test(arguments: [
        ("rediss+sentinel://a/m?ca=/one", "/one"), ("rediss+sentinel://a/m?ca=/one&sentinel-ca=/two", "/two"),
        ("rediss+sentinel://a/m?ca=/one&sentinel-tls=on", "system"), ("rediss+sentinel://a/m?sentinel-tls=off", nil),
        ("redis+sentinel://a/m?sentinel-ca=/two", "/two"), ("redis+sentinel://a/m", nil),
    ])
    func `Sentinels have the TLS of the servers, or their own`(_ url: String, _ roots: String?) throws {
        let configuration = try RedisConfiguration.read(url)
        #expect(configuration.forSentinels?.tls.map { $0.trustRoots ?? "system" } == roots)
        #expect(try RedisConfiguration.read(configuration.publicURL) == configuration)
    }

    @Test(arguments: [
        ("redis+sentinel://a", "name the primary"), ("redis+sentinel://a/my%20main", "without spaces"),
        ("redis+sentinel://a/main/x", "is a number"),
        ("redis://a?sentinel-user=x", "for sentinels only"), ("redis+sentinel://a/m?sentinel-tls=yes", "on or off"),
        ("redis+sentinel://a/m?sentinel-user=x", "sentinel-password-file"),
        ("redis+sentinel://a/m?sentinel-password-env=UNSET", "for the sentinels: the environment variable UNSET"),
        ("redis+sentinel://a/m?sentinel-tls=off&sentinel-ca=/x", "unless sentinel-tls is off"),
        ("redis+sentinel://a/m?sentinel-cert=/x", "for the sentinels: a TLS certificate needs its private key"),
    ])
    func `A wrong sentinel URL is refused with its reason`(_ url: String, _ words: String) {
        let error = #expect(throws: LockError.self) { try RedisConfiguration.read(url) }
        #expect(error?.invalidReason?.contains(words) == true, "\(String(describing: error))")
    }
}
