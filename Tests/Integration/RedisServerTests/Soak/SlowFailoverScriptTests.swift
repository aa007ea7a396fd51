import Testing

@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// The checks of docs/operating/sentinel-failover.sh that wait for its timeouts, or for the sentinels' stock periods.
/// `scripts/test --soak` runs them.
@Suite(.serialized) struct SlowFailoverScriptTests {
    private let quick = FailoverScriptTests()

    @Test func `The pause lasts while the sentinel is frozen during the failover`() async throws {
        try await TestSentinels.with { group in
            let script = try await quick.startStalledFailover(group)
            try await group.sentinels[0].pause()
            script.resume()
            try await script.waitUntilItSays("(no answer). That sentinel may still promote a replica.")
            #expect(!script.hasSent("CLIENT UNPAUSE"))
            try await group.sentinels[0].kill()
            try await script.expectFailure(saying: FailoverScriptTests.incomplete)
            try await quick.expectWrites(on: group.servers[0])
        }
    }

    /// After these pauses a sentinel may have taken the former primary for a stray one for over 8 s.
    @Test(arguments: [8_300, 8_700, 9_100])
    func `No sentinel undoes a second failover`(afterMilliseconds pause: Int) async throws {
        try await TestSentinels.with { group in
            try await group.servers[0].must("CONFIG", "SET", "replica-priority", "1")
            try await FailoverScript.failOver(group)
            try await Task.sleep(for: .milliseconds(pause))
            let earlier = group.sentinels.map(\.log.count)
            try await FailoverScript.failOver(group)
            let undoing = "+convert-to-slave slave \(group.servers[0].address)"
            for (sentinel, count) in zip(group.sentinels, earlier) {
                #expect(!sentinel.log.dropFirst(count).contains(undoing), "\(sentinel.log)")
            }
        }
    }
}
