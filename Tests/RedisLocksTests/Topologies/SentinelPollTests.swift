import NetworkSupport
import Testing

@testable import RedisLocks
@testable import RedisTestSupport

@Suite struct SentinelPollTests {
    private static let (old, new) = (HostAddress(host: "old", port: 1), HostAddress(host: "new", port: 1))

    private static func name(_ host: Character) -> ServerName { .host(HostAddress(host: "\(host)", port: 2)) }

    /// A poll of the sentinels `listed`. A capital is another address of the same sentinel; all know `known`.
    private static func poll(
        listed: String = "abc",
        known: String = "abc",
        tilted: String = "",
        _ answers: KeyValuePairs<Character, HostAddress?>
    ) -> SentinelPoll {
        var poll = SentinelPoll(listed: listed.map(name))
        for (sentinel, primary) in answers {
            var report = SentinelReport(
                id: sentinel.lowercased(),
                primary: primary,
                isTilted: tilted.contains(sentinel)
            )
            for peer in known where "\(peer)" != report.id {
                report.peers["\(peer)"] = HostAddress(host: "\(peer)", port: 2)
            }
            poll.note(.success(report), of: name(sentinel))
        }
        return poll
    }

    @Test func `More than half of the sentinels decide`() {
        #expect(Self.poll(["a": Self.old]).primary == nil)
        #expect(Self.poll(["a": Self.old, "b": Self.new]).primary == nil)
        #expect(Self.poll(["a": Self.old, "b": Self.new, "c": Self.new]).primary == Self.new)
        #expect(Self.poll(listed: "ab", known: "abcd", ["a": Self.new, "b": Self.new]).primary == nil)
        #expect(Self.poll(listed: "a", known: "a", ["a": Self.old]).primary == Self.old)
    }

    @Test func `A sentinel that knows no others does not outvote those of the URL`() {
        #expect(Self.poll(known: "a", ["a": Self.old]).primary == nil)
    }

    @Test func `A sentinel under two addresses has one vote`() {
        #expect(Self.poll(listed: "aAb", ["a": Self.old, "A": Self.old]).primary == nil)
        #expect(Self.poll(listed: "aA", known: "a", ["a": Self.old, "A": Self.old]).primary == Self.old)
    }

    @Test func `A sentinel in TILT counts only if all sentinels agree`() {
        let poll = Self.poll(tilted: "a", ["a": Self.old, "b": Self.old])
        #expect(poll.primary == nil)
        #expect(poll.failure.reason.contains("a:2 names old:1 (TILT)"))
        #expect(Self.poll(tilted: "ab", ["a": Self.old, "b": Self.old, "c": Self.new]).primary == nil)
        #expect(Self.poll(tilted: "abc", ["a": Self.old, "b": Self.old, "c": Self.old]).primary == Self.old)
    }

    @Test func `A failure lasts only if it leaves no majority`() {
        var poll = Self.poll(["a": Self.old])
        poll.note(.failure(ConnectionFailure(.denied, "b")), of: Self.name("b"))
        #expect(poll.failure.kind == .passing)
        poll.note(.failure(ConnectionFailure(.denied, "c")), of: Self.name("c"))
        #expect(poll.failure.kind == .denied)
        #expect(Self.poll(known: "", ["a": nil, "b": nil, "c": nil]).failure.kind == .unusable)
        #expect(Self.poll(known: "abcde", ["a": Self.old]).failure.reason.contains("SENTINEL RESET"))
    }

    @Test(arguments: [
        ("main 10.0.0.1 6379 ::1 7000", "[::1]:7000"), ("other 10.0.0.1 6379 10.0.0.2 7000", nil),
        ("main 10.0.0.1 6379 a/b 7000", nil), ("main 10.0.0.1 6379 10.0.0.2 70000", nil), ("main", nil),
    ])
    func `A message names the new primary`(_ text: String, _ primary: String?) {
        let message = ["message", "+switch-master", text].map(RESPValue.text)
        #expect(SentinelReport.newPrimary(in: message, primaryName: "main")?.description == primary)
    }
}
