import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

@Suite struct ScriptTests {
    @Test(arguments: ServerKind.allCases)
    func `The digests are those that a server computes`(_ kind: ServerKind) async throws {
        try await TestRedisServer.with(kind) { server in
            for script in Script.all {
                let digest = try await server.command(["SCRIPT", "LOAD", script.source])
                #expect(digest.text == script.sha1, "\(script.name): sha1 must be \(digest.text ?? "?")")
            }
        }
    }

    @Test func `The shared part is in each script once`() {
        for script in Script.all {
            #expect(!script.source.contains("@include"), "\(script.name)")
            let parts = script.source.split(separator: "local function hand_over(", omittingEmptySubsequences: false)
            let expected =
                ["renew", "status", "free", "share", "note", "write-note", "mark", "sift"].contains(script.name) ? 0 : 1
            #expect(parts.count - 1 == expected, "\(script.name)")
        }
        #expect(Set(Script.all.map(\.name)).count == Script.all.count)
        #expect(Set(Script.all.map(\.sha1)).count == Script.all.count)
    }
}
