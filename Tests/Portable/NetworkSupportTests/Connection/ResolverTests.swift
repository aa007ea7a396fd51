import NIOCore
import NIOPosix
import SystemCLibrary
import Testing

@testable import NetworkSupport

@Suite struct ResolverTests {
    private func addresses(of host: String) async throws -> [String?] {
        let eventLoop = MultiThreadedEventLoopGroup.singleton.any()
        let resolver = SystemResolver()
        return try await resolver.resolve(HostAddress(host: host, port: 7), on: eventLoop).get().map(\.ipAddress)
    }

    @Test func `An address is its own, and a name has all of its addresses`() async throws {
        #expect(try await addresses(of: "10.1.2.3") == ["10.1.2.3"])
        #expect(try await addresses(of: "::1") == ["::1"])
        #expect(try await addresses(of: "localhost").contains("127.0.0.1"))
    }

    @Test func `Whatever a resolver says passes, also that a name does not exist`() {
        for code in [EAI_NONAME, EAI_AGAIN, EAI_FAIL, EAI_MEMORY] {
            #expect(SystemResolver.failure(code).kind == .passing)
        }
        #expect(SystemResolver.failure(EAI_NONAME).reason.contains("unknown host"))
    }
}
