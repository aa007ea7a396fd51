import Testing

@testable import RedisFake
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

@Suite struct FaultProxyTests {
    /// Runs a server, a proxy before it, and a connection through the proxy.
    private func scene(
        _ body: (TestRedisServer, RedisProxy, PlainConnection) async throws -> Void
    ) async throws {
        try await TestRedisServer.with { server in
            try await RedisProxy.with(server) { proxy in
                try await body(server, proxy, try PlainConnection(port: proxy.port))
            }
        }
    }

    @Test func `Everything passes, and is counted`() async throws {
        try await scene { server, proxy, connection async throws in
            let big = String(repeating: "x", count: 300_000)
            #expect(try await connection.command(["set", "x", big]) == .status("OK"))
            #expect(try await connection.command(["GET", "x"]).text == big)
            #expect(try await connection.command(["EVAL", "return {1, 'two', {}}", "0"]).items.count == 3)
            #expect(try await connection.command(["HELLO", "3"]).items.count >= 14)
            #expect(proxy.counts == ["SET": 1, "GET": 1, "EVAL": 1, "HELLO": 1])
            #expect(proxy.commands[2].contains("two"))
            proxy.forget()
            #expect(proxy.counts == [:])
        }
    }

    @Test func `A reply that gets lost: the server has done it`() async throws {
        try await scene { server, proxy, connection in
            let rule = proxy.when(nth: 2, .cutBeforeReply) { $0.name == "INCR" }
            #expect(try await connection.command(["INCR", "x"]) == .integer(1))
            await #expect(throws: TestFailure.self) { try await connection.command(["INCR", "x"]) }
            #expect(try await server.command(["GET", "x"]).number == 2)
            #expect(try await PlainConnection(port: proxy.port).command(["INCR", "x"]) == .integer(3))
            try await rule.happened()
            #expect(rule.count == 1)
        }
    }

    @Test func `A reply that comes late`() async throws {
        try await scene { server, proxy, connection in
            let rule = proxy.when(.holdReply) { $0.name == "INCR" }
            async let reply = connection.command(["INCR", "x"])
            try await rule.happened()
            #expect(try await server.command(["GET", "x"]).number == 1)
            let other = try PlainConnection(port: proxy.port)
            #expect(try await other.command(["INCR", "x"]) == .integer(2))
            rule.letGo()
            #expect(try await reply == .integer(1))
        }
    }

    @Test func `A request that arrives when its client is long gone`() async throws {
        try await TestRedisServer.with { server in
            try await RedisProxy.with(server) { proxy in
                let rule = proxy.when(.holdRequest) { $0.name == "INCR" }
                var connection: PlainConnection? = try PlainConnection(port: proxy.port)
                try connection?.send(["INCR", "x"])
                try await rule.happened()
                connection = nil
                #expect(try await server.command(["GET", "x"]) == .null)
                rule.letGo()
                try await waitUntil("the late request") { try await server.command(["GET", "x"]).number == 1 }
            }
        }
    }

    @Test func `Held back in one direction, then let go`() async throws {
        try await scene { server, proxy, connection in
            proxy.stall(.replies)
            async let reply = connection.command(["INCR", "x"])
            try await waitUntil("the request") { try await server.command(["GET", "x"]).number == 1 }
            proxy.flow()
            #expect(try await reply == .integer(1))
            proxy.stall(.requests)
            async let second = connection.command(["INCR", "x"])
            try await Task.sleep(for: .milliseconds(50))
            #expect(try await server.command(["GET", "x"]).number == 1)
            proxy.flow()
            #expect(try await second == .integer(2))
        }
    }

    @Test func `Cut connections, and refused ones`() async throws {
        try await scene { server, proxy, connection in
            #expect(try await connection.command(["PING"]) == .status("PONG"))
            proxy.refuse()
            #expect(throws: TestFailure.self) { try PlainConnection(port: proxy.port) }
            #expect(try await connection.command(["PING"]) == .status("PONG"))
            proxy.cut()
            await #expect(throws: TestFailure.self) { try await connection.command(["PING"]) }
            try proxy.accept()
            #expect(try await PlainConnection(port: proxy.port).command(["PING"]) == .status("PONG"))
            try await waitUntil("the connections' end") { proxy.connectionCount == 0 }
            #expect(proxy.acceptedCount == 2)
        }
    }

    @Test func `A delay delays`() async throws {
        try await scene { server, proxy, connection in
            proxy.delay(.replies, by: .milliseconds(100))
            let time = try await ContinuousClock().measure { _ = try await connection.command(["PING"]) }
            #expect(time >= .milliseconds(100))
        }
    }

    @Test(arguments: ["2", "3"]) func `Messages of subscriptions pass, and are no replies`(_ version: String)
        async throws
    {
        try await scene { server, proxy, connection in
            _ = try await connection.command(["HELLO", version])
            let subscribed = try await connection.command(["SUBSCRIBE", "a", "b"])
            #expect(subscribed.items.first?.text == "subscribe")
            _ = try await connection.receive()
            let rule = proxy.when(.cutBeforeReply) { $0.name == "PING" }
            #expect(try await server.command(["PUBLISH", "a", "hello"]) == .integer(1))
            #expect(try await connection.receive().items.last?.text == "hello")
            await #expect(throws: TestFailure.self) { try await connection.command(["PING"]) }
            try await rule.happened()
            #expect(rule.count == 1)
        }
    }

    @Test func `A failover behind the same address`() async throws {
        try await scene { server, proxy, connection in
            _ = try await connection.command(["SET", "x", "1"])
            try await TestRedisServer.with { other async throws in
                proxy.redirect(to: other)
                #expect(try await connection.command(["GET", "x"]).number == 1)
                #expect(try await PlainConnection(port: proxy.port).command(["GET", "x"]) == .null)
            }
        }
    }
}
