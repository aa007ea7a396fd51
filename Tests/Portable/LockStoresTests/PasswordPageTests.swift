import DistributedLocks
import Foundation
import RedisLocks
import TestSupport
import Testing

/// Compiles and runs the Swift example of docs/operating/tls.md, a closure that supplies the password, and checks that
/// the page has the same lines. `PasswordClosureTests` runs such closures against servers.
@Suite struct PasswordPageTests {
    @Test func `A store asks its closure for no password before it is used`() async throws {
        let calls = Shared(0)
        @Sendable func accessToken() async throws -> String {
            calls.withLock { $0 += 1 }
            return "secret"
        }
        var configuration = try RedisConfiguration(url: "rediss://db1")
        configuration.credentials = ServerCredentials(user: "locks") { try await accessToken() }
        let locks = LockService(try RedisStore(configuration))
        await locks.close()
        #expect(calls.withLock { $0 } == 0)
        #expect(configuration.credentials?.password == "")
    }

    @Test func `The code of the TLS page matches this test`() throws {
        let page = try String(contentsOfFile: PackageRoot.path + "/docs/operating/tls.md", encoding: .utf8)
        let source = try String(contentsOfFile: #filePath, encoding: .utf8)
        let code = page.split(separator: "\n").drop { $0 != "```swift" }.dropFirst().prefix { $0 != "```" }
        #expect(code.count == 3 && code.allSatisfy(source.contains))
    }
}
