import DistributedLocksTesting
import NIOCore
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

@Suite struct ReplyQueueTests {
    private static let message = [RESPValue.text("message"), .text("dlock:1"), .text("granted")]

    @Test func `Replies come in the order of the requests`() {
        var queue = ReplyQueue<String>()
        queue.sent("a", replies: 1)
        queue.sent("b", replies: 1)
        #expect(queue.count == 2)
        #expect(queue.received(.integer(1)) == .reply("a", .integer(1)))
        #expect(queue.received(.null) == .reply("b", .null))
        #expect(queue.count == 0)
    }

    @Test func `The last of several replies is the reply, also if an earlier one is an error`() {
        var queue = ReplyQueue<String>()
        queue.sent("a", replies: 2)
        queue.sent("b", replies: 1)
        #expect(queue.received(.error(RESPError(text: "ERR CLIENT CACHING"))) == .nothing)
        #expect(queue.count == 2)
        #expect(queue.received(.integer(1)) == .reply("a", .integer(1)))
        #expect(queue.received(.integer(2)) == .reply("b", .integer(2)))
    }

    @Test func `A message is no reply, and the answer to SUBSCRIBE is one`() {
        var queue = ReplyQueue<String>()
        #expect(queue.received(.push(Self.message)) == .push(Self.message))
        queue.sent("a", replies: 1)
        #expect(queue.received(.push(Self.message)) == .push(Self.message))
        #expect(queue.received(.push([])) == .push([]))
        #expect(queue.received(.push([.text("invalidate"), .null])) == .push([.text("invalidate"), .null]))
        let confirmation = RESPValue.push([.text("subscribe"), .text("c"), .integer(1)])
        #expect(queue.received(confirmation) == .reply("a", confirmation))
    }

    @Test func `A reply without a request is unexpected`() {
        var queue = ReplyQueue<String>()
        #expect(queue.received(.text("OK")) == .unexpected)
        #expect(queue.received(.push([.text("subscribe"), .text("c"), .integer(1)])) == .unexpected)
        queue.sent("a", replies: 1)
        #expect(queue.received(.null) == .reply("a", .null))
        #expect(queue.received(.null) == .unexpected)
    }

    @Test func `At the end every request is failed once`() {
        var queue = ReplyQueue<String>()
        queue.sent("a", replies: 2)
        queue.sent("b", replies: 1)
        _ = queue.received(.null)
        #expect(queue.all == ["a", "b"])
        #expect(queue.end() == ["a", "b"])
        #expect(queue.end() == [] && queue.count == 0)
    }

    @Test(arguments: 0..<50 as Range<UInt64>)
    func `Any mixture of requests, replies and messages is matched`(_ seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        var queue = ReplyQueue<Int>()
        var owed: [(request: Int, replies: Int)] = []
        for step in 0..<400 {
            switch Int.random(in: 0..<5, using: &random) {
            case 0, 1:
                let replies = Int.random(in: 1...3, using: &random)
                queue.sent(step, replies: replies)
                owed.append((step, replies))
            case 2: #expect(queue.received(.push(Self.message)) == .push(Self.message))
            default:
                let seen = queue.received(.integer(Int64(step)))
                guard !owed.isEmpty else {
                    #expect(seen == .unexpected)
                    continue
                }
                owed[0].replies -= 1
                if owed[0].replies > 0 {
                    #expect(seen == .nothing)
                } else {
                    #expect(seen == .reply(owed.removeFirst().request, .integer(Int64(step))))
                }
            }
            #expect(queue.count == owed.count)
        }
        #expect(queue.end() == owed.map(\.request))
    }
}
