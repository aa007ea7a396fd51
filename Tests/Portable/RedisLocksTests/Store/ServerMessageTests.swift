import DistributedLocks
import NIOCore
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

@Suite struct ServerMessageTests {
    private static let owner = OwnerID(high: 0xAB, low: 0xCD)

    private static func message(_ text: String) -> [RESPValue] {
        [.text("message"), .text("dlock:1"), .text(text)]
    }

    @Test func `Grants and revocations are read`() {
        #expect(
            ServerMessage(Self.message("granted \(Self.owner) 1700000000000017 ff"))
                == .granted(Self.owner, FencingToken(rawValue: 1_700_000_000_000_017), nonce: 255)
        )
        #expect(ServerMessage(Self.message("revoked \(Self.owner)")) == .revoked(Self.owner))
        #expect(ServerMessage(Self.message("first \(Self.owner)")) == .first(Self.owner))
    }

    @Test func `Invalidations of single keys and of all keys are read`() {
        let keys = ["a", "ü", "u\u{308}"]
        #expect(
            ServerMessage([.text("invalidate"), .array(keys.map(RESPValue.text))])
                == .changed(keys.map { KeyBytes($0) })
        )
        let odd = RESPValue.string(ByteBuffer(bytes: [0xFF, 0xC3]))
        #expect(ServerMessage([.text("invalidate"), .array([odd])]) == .changed([KeyBytes(bytes: [0xFF, 0xC3])]))
        #expect(ServerMessage([.text("invalidate"), .array([])]) == .changed([]))
        #expect(ServerMessage([.text("invalidate"), .null]) == .emptied)
        #expect(KeyBytes("ü") != KeyBytes("u\u{308}"))
    }

    @Test func `Any other message is ignored`() {
        let token = 1_700_000_000_000_017
        let texts = [
            "", "hello", "granted", "granted \(Self.owner)", "granted \(Self.owner) \(token)",
            "granted \(Self.owner) x 1",
            "granted \(Self.owner) -1 1", "granted \(Self.owner) \(token) 1 2", "granted \(Self.owner) \(token) x",
            "granted \(token) 1", "revoked", "revoked x", "Granted \(Self.owner) \(token) 1",
            "granted \("\(Self.owner)".uppercased()) \(token) 1", "granted \(Self.owner) 18446744073709551616 1",
        ]
        for text in texts { #expect(ServerMessage(Self.message(text)) == nil, "\(text)") }
        let messages: [[RESPValue]] = [
            [], [.null], [.text("message")], [.text("message"), .text("c")], [.text("message"), .text("c"), .null],
            [.text("pmessage"), .text("c"), .text("revoked \(Self.owner)")], [.text("invalidate")],
            [.text("subscribe"), .text("c"), .integer(1)],
            [.text("message"), .text("c"), .text("revoked \(Self.owner)"), .null],
        ]
        for message in messages { #expect(ServerMessage(message) == nil, "\(message)") }
    }
}
