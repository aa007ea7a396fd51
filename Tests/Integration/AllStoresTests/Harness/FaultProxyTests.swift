import Glibc
import ServerSupport
import TestSupport
import Testing

/// What the proxy does with requests and replies of any protocol.
@Suite(.timeLimit(.minutes(10))) struct FaultProxyTests {
    /// Runs a proxy before a server, and a connection through the proxy.
    private func scene(
        _ body: (LineServer, FaultProxy<Lines>, _ client: Int32) async throws -> Void
    ) async throws {
        let server = try LineServer()
        defer { server.end() }
        try await FaultProxy<Lines>.with(ports: [server.port]) { proxy in
            let client = try Descriptors.connect(proxy.port, waitLimit: Int(waitTimeout.components.seconds))
            defer { close(client) }
            try await body(server, proxy, client)
        }
    }

    private func send(_ texts: String..., to client: Int32) {
        #expect(Descriptors.send(texts.flatMap { Line($0).bytes }, to: client))
    }

    /// All that comes until the connection ends.
    private func rest(_ client: Int32) async throws -> String {
        try await blocking {
            var all: [UInt8] = []
            while true {
                let bytes = Descriptors.receive(from: client)
                if bytes.isEmpty { return String(decoding: all, as: UTF8.self) }
                all += bytes
            }
        }
    }

    @Test func `Messages pass, and are recorded until they are forgotten`() async throws {
        try await scene { _, proxy, client async throws in
            send("a", "b", to: client)
            shutdown(client, Int32(SHUT_WR))
            #expect(try await rest(client) == "re:a\nre:b\n")
            #expect(proxy.requests == ["first 1 a", "later 1 b"])
            #expect(proxy.replies == ["re:a to first 1 a", "re:b to later 1 b"])
            proxy.forget()
            #expect(proxy.requests == [] && proxy.replies == [])
            #expect(proxy.allReplies.count == 2)
            #expect(proxy.acceptedCount == 1)
        }
    }

    @Test func `A swallowed request is not delivered, and earlier replies arrive`() async throws {
        try await scene { server, proxy, client async throws in
            let rule = proxy.when(.swallow) { $0.hasSuffix(" b") }
            send("a", "b", "c", to: client)
            #expect(try await rest(client) == "re:a\n")
            try await rule.happened()
            #expect(server.lines == ["a"])
        }
    }

    @Test func `A request is delivered although its connection is cut`() async throws {
        try await scene { server, proxy, client async throws in
            let rule = proxy.when(.cutAfterRequest) { $0.hasSuffix(" b") }
            send("b", to: client)
            #expect(try await rest(client) == "")
            try await rule.happened()
            try await waitUntil("the request") { server.lines == ["b"] }
        }
    }

    @Test(arguments: [(1, "re:"), (2, "re:b\nre:")])
    func `A connection is cut in the middle of a certain reply`(_ nth: Int, _ expected: String) async throws {
        try await scene { server, proxy, client async throws in
            let rule = proxy.when(nth: nth, .cutReply(after: 3)) { $0.hasSuffix(" b") }
            for _ in 0..<nth { send("b", to: client) }
            #expect(try await rest(client) == expected)
            try await rule.happened()
            #expect(server.lines.count == nth)
        }
    }

    @Test func `A connection is cut before a reply, and replies are changed`() async throws {
        try await scene { server, proxy, client async throws in
            let change = proxy.when(times: 2, .changeReply { Line($0.text.uppercased()) }) { !$0.hasSuffix(" c") }
            let cut = proxy.when(.cutBeforeReply) { $0.hasSuffix(" c") }
            send("a", "b", "c", to: client)
            #expect(try await rest(client) == "RE:A\nRE:B\n")
            try await cut.happened()
            #expect(change.count == 2)
            #expect(server.lines == ["a", "b", "c"])
        }
    }

    @Test func `The end of a connection does not pass a stalled proxy`() async throws {
        try await scene { server, proxy, client async throws in
            send("a", to: client)
            try await waitUntil("the reply") { proxy.replies.count == 1 }
            proxy.stall()
            shutdown(client, Int32(SHUT_WR))
            try await Task.sleep(for: .milliseconds(50))
            #expect(proxy.connectionCount == 1)
            proxy.flow()
            #expect(try await rest(client) == "re:a\n")
            try await waitUntil("the end of the connection") { proxy.connectionCount == 0 }
        }
    }

    @Test func `A request that is held back is delivered although its client was cut off, and a new connection works`()
        async throws
    {
        try await scene { server, proxy, client async throws in
            send("a", to: client)
            #expect(try await blocking { Descriptors.receive(from: client) } == Line("re:a").bytes)
            proxy.stall(.requests)
            send("b", to: client)
            try await Task.sleep(for: .milliseconds(20))
            proxy.abandon()
            #expect(try await rest(client) == "")
            #expect(proxy.abandonedCount == 1)
            let next = try Descriptors.connect(proxy.port, waitLimit: Int(waitTimeout.components.seconds))
            defer { close(next) }
            send("c", to: next)
            #expect(try await blocking { Descriptors.receive(from: next) } == Line("re:c").bytes)
            #expect(server.lines == ["a", "c"])
            proxy.flow()
            try await waitUntil("the end of the first connection") { proxy.abandonedCount == 0 }
            #expect(server.lines == ["a", "c", "b"])
            #expect(proxy.connectionCount == 1)
        }
    }

    @Test func `Bytes that are no frame end the connection`() async throws {
        try await scene { server, proxy, client async throws in
            send("a", to: client)
            #expect(try await blocking { Descriptors.receive(from: client) } == Line("re:a").bytes)
            send("", to: client)
            #expect(try await rest(client) == "")
            #expect(server.lines == ["a"])
        }
    }
}
