import Testing

@testable import ServerSupport

@Suite struct ExampleClientTests {
    @Test func `The example client of the protocol page relies on no lease that has ended`() async throws {
        try await TestRedisServer.with { server in
            try await PeerProcess.testExampleClient(port: server.port).finished()
        }
    }
}
