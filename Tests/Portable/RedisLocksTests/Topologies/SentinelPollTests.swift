import NetworkSupport
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

/// How the replies and messages of Redis sentinels decide which server is the primary. A poll asks all sentinels, and
/// trusts a primary only if more than half of the known ones name it: those of the URL, and those that the replies
/// name. A sentinel in TILT mode may have missed a failover. A `passing` failure is a temporary one.
@Suite struct SentinelPollTests {
    private static let (old, new) = (HostAddress(host: "old", port: 1), HostAddress(host: "new", port: 1))

    private static func name(_ host: Character) -> ServerName { .host(HostAddress(host: "\(host)", port: 2)) }

    /// A poll in which each letter is a sentinel, and a capital is another address of the same sentinel. The URL has
    /// `listed`, and each sentinel reports `known` as its peers.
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

    @Test func `The primary is the server that more than half of the sentinels name`() {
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

    @Test func `A poll is denied only if too few sentinels are left for a majority`() {
        var poll = Self.poll(["a": Self.old])
        poll.note(.failure(ConnectionFailure(.denied, "b")), of: Self.name("b"))
        #expect(poll.failure.kind == .passing)
        poll.note(.failure(ConnectionFailure(.denied, "c")), of: Self.name("c"))
        #expect(poll.failure.kind == .denied)
        #expect(Self.poll(known: "", ["a": nil, "b": nil, "c": nil]).failure.kind == .passing)
        #expect(Self.poll(known: "abcde", ["a": Self.old]).failure.reason.contains("SENTINEL RESET"))
    }

    @Test(arguments: [
        ("main 10.0.0.1 6379 ::1 7000", "[::1]:7000"), ("other 10.0.0.1 6379 10.0.0.2 7000", nil),
        ("main 10.0.0.1 6379 a/b 7000", nil), ("main 10.0.0.1 6379 10.0.0.2 70000", nil), ("main", nil),
    ])
    func `A switch-master message names the new primary, unless it is malformed or for another one`(
        _ text: String,
        _ primary: String?
    ) {
        let message = ["message", "+switch-master", text].map(RESPValue.text)
        let event = SentinelEvent(message, primaryName: "main")
        #expect(event.map { if case .primary(let address) = $0 { "\(address)" } else { "" } } == primary)
    }

    @Test(arguments: [
        ("+monitor", "master main new 1 quorum 2", SentinelEvent.primary(new)),
        ("+monitor", "master other new 1 quorum 2", nil),
        ("+sentinel", "sentinel abc h 2 @ main old 1", .peer), ("+sentinel", "sentinel abc h 2 @ other old 1", nil),
        ("+sdown", "main old 1 new 1", nil),
    ])
    func `Monitor and sentinel messages are parsed only for our primary`(
        _ channel: String,
        _ text: String,
        _ event: SentinelEvent?
    ) {
        #expect(SentinelEvent(["message", channel, text].map(RESPValue.text), primaryName: "main") == event)
    }

    /// Compares one sentinel's answer with its previous one. `.doubt` asks for a new poll of all sentinels.
    @Test func `A sentinel that names a new primary causes a switch, but after a silence only a poll`() {
        func result(_ answer: SentinelLink.Answer, after last: SentinelLink.Answer?) -> SentinelLink.Notification? {
            answer.notification(after: last, trusted: Self.old)
        }
        #expect(result(.names(Self.new), after: .names(Self.old)) == .switched(to: Self.new))
        #expect(result(.names(Self.new), after: .names(nil)) == .switched(to: Self.new))
        #expect(result(.names(Self.new), after: .silence) == .doubt && result(.names(Self.new), after: nil) == .doubt)
        #expect(result(.silence, after: .names(Self.old)) == .doubt && result(.names(nil), after: nil) == .doubt)
        #expect(result(.names(Self.old), after: nil) == nil && result(.silence, after: .silence) == nil)
        #expect(result(.names(Self.new), after: .names(Self.new)) == nil)
    }

    /// Parses the replies of a sentinel that names the primary `old`. With a `nil` id it refuses `SENTINEL MYID`.
    private static func report(id: String?, peers: [(id: String, host: String, port: Int)]) throws -> SentinelReport {
        let entries = peers.map { RESPValue.map(["runid", $0, "ip", $1, "port", "\($2)"].map(RESPValue.text)) }
        let replies: [RESPValue] = [
            .array([.text("old"), .text("1")]), id.map(RESPValue.text) ?? .error(RESPError(text: "NOPERM no")),
            .array(entries), .null, .null,
        ]
        return try SentinelReport(replies, AnnouncementRule(allowsLoopback: false))
    }

    @Test func `A peer with port 0 is skipped, and one at an address that cannot be used still counts`() throws {
        let report = try Self.report(id: "a", peers: [("x", "h", 0), ("b", "127.0.0.1", 2), ("c", "0.0.0.0", 2)])
        #expect(report.peers.isEmpty && report.peerIDs == ["b", "c"])
        var poll = SentinelPoll(listed: [Self.name("a")])
        poll.note(.success(report), of: Self.name("a"))
        #expect(poll.primary == nil && poll.sharedAddresses == [Self.name("a")])
    }

    @Test func `A sentinel without MYID has one vote under two addresses`() throws {
        var poll = SentinelPoll(listed: "aAb".map(Self.name))
        let first = try Self.report(id: nil, peers: [("b", "b", 2), ("c", "c", 2)])
        for address in "aA" { poll.note(.success(first), of: Self.name(address)) }
        #expect(poll.primary == nil)
        poll.note(.success(try Self.report(id: nil, peers: [("a", "a", 2), ("c", "c", 2)])), of: Self.name("b"))
        #expect(poll.primary == Self.old)
    }

    @Test func `Votes for two host names add up only if the names share an address`() {
        let address = HostAddress(host: "10.0.0.1", port: 1)
        var poll = Self.poll(["a": Self.old, "b": Self.new, "c": address])
        poll.unite(by: [Self.old: [HostAddress(host: "10.0.0.2", port: 1)], Self.new: [], address: [address]])
        #expect(poll.primary == nil)
        poll.unite(by: [Self.new: [address], address: [address]])
        #expect(poll.primary == Self.new)
    }
}
