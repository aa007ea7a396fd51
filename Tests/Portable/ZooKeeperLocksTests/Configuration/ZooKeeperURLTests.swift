import DistributedLocks
import NetworkSupport
import NetworkTestSupport
import TestSupport
import Testing

@testable import ZooKeeperLocks

extension ZooKeeperConfiguration: AddressedConfiguration {}

@Suite struct ZooKeeperURLTests {
    static let local = ZooKeeperAddress(host: "localhost", port: 2_181)

    /// URLs, what they mean, and how they are written for another process, if that differs.
    static let good: [(url: String, meaning: ZooKeeperConfiguration, publicURL: String?)] = [
        ("zookeeper://localhost:2181", ZooKeeperConfiguration([local]), nil),
        ("zookeeper://localhost", ZooKeeperConfiguration([local]), "zookeeper://localhost:2181"),
        ("ZooKeeper://localhost/", ZooKeeperConfiguration([local]), "zookeeper://localhost:2181"),
        ("zookeeper://zk_1.example.org:1", ZooKeeperConfiguration([.init(host: "zk_1.example.org", port: 1)]), nil),
        ("zookeeper://[::1]:7000", ZooKeeperConfiguration([.init(host: "::1", port: 7_000)]), nil),
        ("zookeeper://[fe80::1%25eth0]:7000", ZooKeeperConfiguration([.init(host: "fe80::1%eth0", port: 7_000)]), nil),
        (
            "zookeeper://a,[::1],10.0.0.1:65535",
            ZooKeeperConfiguration([.init(host: "a"), .init(host: "::1"), .init(host: "10.0.0.1", port: 65_535)]),
            "zookeeper://a:2181,[::1]:2181,10.0.0.1:65535"
        ),
        ("zookeeper://localhost:2181/app", ZooKeeperConfiguration([local]) { $0.chroot = "/app" }, nil),
        ("zookeeper://localhost:2181/app/locks", ZooKeeperConfiguration([local]) { $0.chroot = "/app/locks" }, nil),
        (
            "zookeeper://localhost:2181/app/locks/", ZooKeeperConfiguration([local]) { $0.chroot = "/app/locks" },
            "zookeeper://localhost:2181/app/locks"
        ),
        (
            "zookeeper://localhost:2181/a%20b%2C/%C3%BC%25", ZooKeeperConfiguration([local]) { $0.chroot = "/a b,/ü%" },
            nil
        ),
        (
            "zookeeper://localhost:2181/zookeepers/..a/.b",
            ZooKeeperConfiguration([local]) { $0.chroot = "/zookeepers/..a/.b" },
            nil
        ),
        (
            "zookeepers://a,b:1",
            ZooKeeperConfiguration([.init(host: "a", port: 2_281), .init(host: "b", port: 1)]) {
                $0.tls = ZooKeeperTLS()
            },
            "zookeepers://a:2281,b:1"
        ),
        (
            "zookeeper://us%40er:p:w%2F@localhost/app",
            ZooKeeperConfiguration([local]) {
                $0.credentials = ZooKeeperCredentials(user: "us@er", password: "p:w/")
                $0.chroot = "/app"
            }, "zookeeper://us%40er@localhost:2181/app"
        ),
        (
            "zookeeper://localhost:2181/app?session-timeout=20s&timeout=1500ms&recipe=kazoo&path-mapping=nested",
            ZooKeeperConfiguration([local]) {
                $0.chroot = "/app"
                $0.sessionTimeout = .seconds(20)
                $0.requestTimeout = .milliseconds(1_500)
                $0.recipe = .kazoo
                $0.pathMapping = .nested
            }, nil
        ),
        (
            "zookeeper://localhost:2181?session-bytes=4000000",
            ZooKeeperConfiguration([local]) { $0.limits.sessionBytes = 4_000_000 }, nil
        ),
        ("zookeeper://localhost:2181?recipe=both", ZooKeeperConfiguration([local]) { $0.recipe = .both }, nil),
        (
            "zookeeper://localhost:2181?recipe=curator&path-mapping=escaped&acl=inherit&timeout=5&session-timeout=30000ms",
            ZooKeeperConfiguration([local]) { $0.requestTimeout = .seconds(5) }, "zookeeper://localhost:2181?timeout=5s"
        ),
        (
            "zookeeper://u@localhost:2181?auth=sasl&password-env=SECRET",
            ZooKeeperConfiguration([local]) {
                $0.credentials = ZooKeeperCredentials(
                    user: "u",
                    secret: Password("from it", source: .variable("SECRET"))
                )
                $0.authentication = .sasl
            }, nil
        ),
        (
            "zookeeper://u@localhost:2181?acl=creator&password-env=SECRET",
            ZooKeeperConfiguration([local]) {
                $0.credentials = ZooKeeperCredentials(
                    user: "u",
                    secret: Password("from it", source: .variable("SECRET"))
                )
                $0.access = .creator
            }, nil
        ),
        (
            "zookeepers://localhost:2181?acl=creator&ca=/etc/ca.pem&cert=/a%20b&key=c&server-name=zk.example.org",
            ZooKeeperConfiguration([local]) {
                var tls = ZooKeeperTLS()
                tls.trustRoots = "/etc/ca.pem"
                tls.certificateChain = "/a b"
                tls.privateKey = "c"
                tls.serverName = "zk.example.org"
                $0.tls = tls
                $0.access = .creator
            }, nil
        ),
    ]

    @Test(arguments: good.indices)
    func `A URL gives the configuration that it names, and is passed on without its password`(_ index: Int) throws {
        let (url, meaning, publicURL) = Self.good[index]
        try ZooKeeperConfiguration.expect(url, means: meaning, publicURL: publicURL ?? url)
    }

    /// URLs that are none, and what the error says among other things. What is wrong in the URLs of all servers is in
    /// `RedisURLTests`.
    static let bad: [(url: String, says: String)] = [
        ("", "zookeeper://host"), ("zk://a", "zookeepers://host"), ("zookeeper:///app", "no name"),
        ("zookeeper://a:", "zookeeper://host:2181"), ("zookeeper://a:0", "between 1 and 65535 (default: 2181)"),
        ("zookeeper://::1", "zookeeper://[::1]:2181"), ("zookeeper://a,a:2181", "more than once"),
        ("zookeeper://a/x,b", "host,host/path"), ("zookeeper://a:2181/x,b:2181/x", "host,host/path"),
        ("zookeeper://a//b", "empty parts"), ("zookeeper://a//", "empty parts"), ("zookeeper://a/b//", "empty parts"),
        ("zookeeper://a/.", "is ."), ("zookeeper://a/b/../c", "is ."), ("zookeeper://a/b%2F..", "is ."),
        ("zookeeper://a/b%0A", "control characters"), ("zookeeper://a/b%F0%9F%94%92", "emoji"),
        ("zookeeper://a/b%", "%25"), ("zookeeper://a/b%00", "not 00"), ("zookeeper://a/%FF", "%25"),
        ("zookeeper://a/zookeeper", "another path"), ("zookeeper://a/zookeeper/quota", "another path"),
        ("zookeeper://a/\(String(repeating: "a", count: 1_024))", "at most 1024"),
        ("zookeeper://a/b@c", "%40"), ("zookeeper://:p@a", "needs a user"), ("zookeeper://u@a", "needs a password"),
        ("zookeeper://a?password-env=SECRET", "needs a user"), ("zookeeper://u%3Av:x@a", "colon"),
        ("zookeeper://a?prefix=1", "there are session-timeout, timeout"),
        ("zookeeper://a?recipe=Curator", "curator, curator-rw, curator-latch, kazoo, kazoo-semaphore or both"),
        ("zookeeper://a?path-mapping=path", "escaped or nested"),
        ("zookeeper://u:p@a?auth=md5", "digest or sasl"),
        ("zookeeper://u:p@a?auth=GSSAPI", "Kerberos is not supported"),
        ("zookeeper://a?auth=sasl", "needs a user and password"),
        ("zookeeper://a?acl=all", "open or creator"),
        ("zookeeper://a?acl=creator", "a client that authenticates"),
        ("zookeepers://a?acl=creator", "a client that authenticates"),
        ("zookeeper://a?timeout=0s", "from 1ms to 1d"), ("zookeeper://a?session-timeout=x", "a duration from"),
        ("zookeeper://a?session-timeout=999ms", "from 1s to 1h"),
        ("zookeeper://a?session-timeout=61m", "from 1s to 1h"),
        ("zookeeper://a?session-bytes=19999", "from 20000 to 1000000000"),
        ("zookeeper://a?session-bytes=1MB", "from 20000 to 1000000000"),
        ("zookeeper://a?ca=x", "zookeepers://"), ("zookeepers://a?cert=x", "private key"),
    ]

    @Test(arguments: bad)
    func `A wrong URL is refused with an error that says what is expected`(_ url: String, _ says: String) throws {
        let error = #expect(throws: LockError.self) { try ZooKeeperConfiguration.read(url) }
        #expect(try #require(error?.invalidReason).contains(says))
    }

    @Test func `Labels tell where it is, and nothing else`() throws {
        func label(_ url: String) throws -> String { "\(try ZooKeeperConfiguration.read(url))" }
        #expect(try label("zookeeper://u:p@a,b:1/app?recipe=both") == "zookeeper://a:2181,b:1/app")
        #expect(try label("zookeepers://[::1]?timeout=1s") == "zookeepers://[::1]:2281")
        #expect(try label("zookeeper://u:p@a/a%20b") == "zookeeper://a:2181/a%20b")
    }
}
