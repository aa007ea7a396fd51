import DistributedLocks
import NIOCore
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

@Suite struct HandshakeTests {
    private static func handshake(
        channel: String? = "dlock:1",
        _ change: (inout RedisConfiguration) -> Void = { _ in }
    ) throws -> Handshake {
        var configuration = try RedisConfiguration(url: "redis://127.0.0.1:6379")
        change(&configuration)
        return try Handshake(configuration: configuration, purpose: channel.map { .scripts(channel: $0) } ?? .commands)
    }

    private static func hello(version: String = "7.0.15", mode: String = "standalone", role: String = "master")
        -> RESPValue
    {
        .map([
            .text("server"), .text("redis"), .text("version"), .text(version), .text("proto"), .integer(3), .text("id"),
            .integer(5), .text("mode"), .text(mode), .text("role"), .text(role), .text("modules"), .array([]),
        ])
    }

    private static let rest = [
        RESPValue.text("id=5 addr=127.0.0.1:50123 laddr=127.0.0.1:6379 fd=8 name=dlock"),
        .text("OK"),
        .push([.text("subscribe"), .text("dlock:1"), .integer(1)]), .integer(1),
    ]

    /// The text of the error for replies, which has to be of a kind.
    private static func refusal(_ replies: [RESPValue], _ kind: String) throws -> String {
        let handshake = try handshake()
        let error = #expect(throws: LockError.self) { try handshake.evaluate(replies) }
        #expect(error?.kind == kind)
        return error?.description ?? ""
    }

    @Test func `Only the steps that are needed are sent`() throws {
        #expect(
            try Self.handshake().steps == [.hello, .identifyConnection, .track, .subscribe, .probe, .identifyRegions]
        )
        #expect(try Self.handshake(channel: nil).steps == [.hello])
        #expect(
            try Self.handshake { $0.database = 3 }.steps == [
                .hello, .select, .identifyConnection, .track, .subscribe, .probe, .identifyRegions,
            ]
        )
    }

    @Test func `The replication group is asked for only if the URL names several hosts`() throws {
        let handshake = try Self.handshake(channel: nil) { $0.addresses.append(.host("127.0.0.2", port: 6379)) }
        #expect(handshake.steps == [.hello, .identifyGroup])
        let info = try handshake.evaluate([
            Self.hello(), .text("role:master\r\nmaster_replid:a1\r\nmaster_replid2:000\r\n"),
        ])
        #expect(info.identity == ReplicationIdentity(current: "a1"))
        let denied = try handshake.evaluate([Self.hello(), .error(RESPError(text: "NOPERM no"))])
        #expect(denied.identity == nil)
    }

    @Test func `The last connection is ended in the server, if it is known there`() throws {
        let former = try #require(ServerConnection(info: "id=7 addr=10.0.0.1:4000 name=x y=z"))
        let configuration = try RedisConfiguration(url: "redis://127.0.0.1:6379")
        let handshake = try Handshake(configuration: configuration, purpose: .commands, former: former)
        #expect(handshake.steps == [.hello, .endFormer])
        #expect("\(handshake.command(.endFormer))" == "CLIENT" && handshake.command(.endFormer).count == 6)
        for reply in [RESPValue.integer(1), .integer(0), .error(RESPError(text: "NOPERM no"))] {
            #expect(try handshake.evaluate([Self.hello(), reply]).connection == nil)
        }
        // Until the server has done it, a request of the last connection may come.
        #expect(throws: LockError.self) {
            try handshake.evaluate([Self.hello(), .error(RESPError(text: "BUSY Redis is busy running a script."))])
        }
        // Of a socket of the same machine another connection could have the same words.
        for info in ["", "id=7", "addr=10.0.0.1:4000", "id=x addr=10.0.0.1:4000", "id=7 addr=/run/redis.sock:0"] {
            #expect(ServerConnection(info: info) == nil, "\(info)")
        }
    }

    @Test func `A server that can be used is accepted`() throws {
        let profile = try Self.handshake().evaluate([Self.hello()] + Self.rest)
        #expect(profile.connection == ServerConnection(info: "id=5 addr=127.0.0.1:50123"))
        #expect(profile.version == "7.0.15" && profile.mode == .standalone && profile.role == "master")
        #expect(profile.tracksKeys)
    }

    @Test func `A server without client-side caching is accepted`() throws {
        var rest = Self.rest
        rest[1] = .error(RESPError(text: "NOPERM no"))
        #expect(try !Self.handshake().evaluate([Self.hello()] + rest).tracksKeys)
    }

    @Test(
        arguments: [
            ("6.2.0", true), ("6.2", true), ("6.1.9", false), ("5.0.14", false), ("10.0", true), ("9.1.2-rc1", true),
            ("", true),
            ("unknown", true), ("6", true), ("255.255.255", true),
        ]
    )
    func `Versions below 6.2 are refused`(_ version: String, _ isGood: Bool) throws {
        #expect((ServerProfile(hello: Self.hello(version: version)).objection() == nil) == isGood)
    }

    @Test func `A server that cannot keep locks is refused with advice`() throws {
        let cases: [(RESPValue, String)] = [
            (Self.hello(mode: "sentinel"), "write redis+sentinel://"),
            (Self.hello(mode: "cluster"), "write redis+cluster://"),
            (Self.hello(version: "5.0.1"), "6.2 or later"),
        ]
        for (hello, advice) in cases {
            #expect(try Self.refusal([hello] + Self.rest, "unsupported").contains(advice))
        }
        let replica = try Self.refusal([Self.hello(role: "replica")] + Self.rest, "unreachable")
        #expect(replica.contains("it is a read-only replica"))
    }

    @Test func `A field that the server does not send stays empty`() {
        let odd: [RESPValue] = [
            .null, .text("OK"), .array([]), .map([]), .map([.text("version")]), .map([.integer(1), .text("x")]),
            .map([.text("version"), .integer(7)]),
        ]
        for value in odd {
            #expect(ServerProfile(hello: value) == ServerProfile())
            #expect(ServerProfile(hello: value).objection() == nil && !ServerProfile(hello: value).isReplica)
        }
    }

    @Test(
        arguments: [
            "ERR unknown command 'HELLO'", "ERR unknown command `HELLO`, with args",
            "NOPROTO unsupported protocol version",
        ]
    )
    func `A server without HELLO is refused`(_ text: String) throws {
        let feature = try Self.refusal([.error(RESPError(text: text))] + Self.rest, "unsupported")
        #expect(feature.contains("HELLO 3") && feature.contains("RESP3") && feature.contains("6.2"))
        #expect(feature.contains("proxy"))
    }

    @Test func `The first refusal counts`() throws {
        // After a wrong password, the server refuses all further commands.
        let wrong = RESPValue.error(RESPError(text: "WRONGPASS invalid username-password pair"))
        let anonymous = Self.rest.map { _ in RESPValue.error(RESPError(text: "NOAUTH Authentication required.")) }
        #expect(try Self.refusal([wrong] + anonymous, "denied").contains("password is wrong"))

        var rest = Self.rest
        rest[3] = .error(RESPError(text: "NOPERM cannot send"))
        let ofProbe = try Self.refusal([Self.hello()] + rest, "denied")
        #expect(ofProbe.contains("probe (needs +subscribe +publish &dlock:*): cannot send"))

        rest[2] = .error(RESPError(text: "NOPERM cannot listen"))
        let ofBoth = try Self.refusal([Self.hello()] + rest, "denied")
        #expect(ofBoth.contains("subscribe (needs +subscribe +publish &dlock:*): cannot listen"))
        #expect(!ofBoth.contains("cannot send"))
    }

    @Test func `A sentinel is asked in the greeting, after the subscriptions`() throws {
        let configuration = try #require(try RedisConfiguration(url: "redis+sentinel://s1/main").forSentinels)
        let handshake = try Handshake(configuration: configuration, purpose: .sentinel)
        let names = handshake.steps.map { "\(handshake.command($0).name)" }
        #expect(names.suffix(6) == ["SUBSCRIBE", "SENTINEL", "SENTINEL", "SENTINEL", "INFO", "SENTINEL"])
        let refusal = RESPValue.error(RESPError(code: "NOPERM", message: "no"))
        let answers: [RESPValue] = [.null, .text("id"), .array([]), refusal]
        let profile = try handshake.evaluate([Self.hello(mode: "sentinel"), .null, .null, .null] + answers)
        #expect(profile.sentinelReplies == answers)
    }
}
