import LinuxTestSupport
import Testing

@testable import RedisLocks
@testable import RedisServerSupport

/// What other programs have of a connection.
@Suite struct DescriptorTests {
    @Test func `A program that is started inherits nothing of ours`() async throws {
        try await TestRedisServer.with { server async throws in
            #expect(try await InheritedDescriptors.ofProgram(startedWithStoreAt: server.url).isEmpty)
        }
    }

    @Test func `A closed store has shut its connection down, also if a child has a copy of it`() async throws {
        try await InheritedDescriptors.closeWithCopy { port in
            try FaultScene.makeStore(port: port, timeout: .seconds(60))
        }
    }
}
