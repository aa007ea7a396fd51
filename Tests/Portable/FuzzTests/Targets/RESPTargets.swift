import DistributedLocks
import NIOCore
import NetworkSupport

@testable import RedisLocks

extension FuzzTarget {
    /// The decoder of RESP: the same values for the same bytes in other portions, and memory within the limits.
    static let resp = FuzzTarget(name: "resp") { bytes in
        var input = Input(bytes)
        let choice = input.choice()
        let small = RESPLimits(depth: 5, bytes: 600, elements: 60, line: 120)
        let limits = choice & 0x80 == 0 ? RESPLimits() : small
        let whole = try RESPRun([input.bytes], limits)
        let portions = try RESPRun(input.portions(choice & 0x7F), limits)
        try require(whole == portions, "the values do not depend on the portions")
    }

    /// Replies to the scripts and messages: each reader reads each value.
    static let redisReplies = FuzzTarget(name: "redis-replies") { bytes in
        let values = try RESPRun([bytes[...]], RESPLimits()).values
        for value in values.prefix(8) { try readAll(value) }
        let handshake = try Handshake(configuration: RedisConfiguration(), purpose: .scripts(channel: "dlock:1"))
        _ = try? handshake.evaluate(values)
        _ = try? SentinelReport(Array(values.prefix(5)))
    }

    private static func readAll(_ value: RESPValue) throws {
        if case .granted(let token, _)? = AcquireAnswer(value) {
            try require((1_000_000_000_000_000...1 << 53).contains(token.rawValue), "the token of a grant makes sense")
        }
        _ = (ForceAnswer(value), ReleaseAnswer(value), ServerProfile(hello: value).objection())
        if let places = HeartbeatAnswer(value)?.places, case .array(let fields) = value {
            try require(places.count == fields.count - 2, "a heartbeat has a place for each field")
        }
        if let status = StatusAnswer(value), case .array(let fields) = value {
            try require(status.waiters.count <= fields[3].elements?.count ?? 0, "no more waiters than fields")
        }
        let map = SlotMap(value, from: "host")
        try require(map.firstSlots.allSatisfy { map.primary(of: $0.slot) == $0.primary }, "a map finds its own slots")
        if case .error(let error) = value {
            _ = (error.lockError(store: "redis://host", doing: "HELLO"), Redirection(error, from: "host"))
        }
        if case .push(let message) = value { _ = SentinelEvent(message, primaryName: "main") }
        guard case .push(let message) = value, case .changed(let keys)? = ServerMessage(message) else { return }
        try require(!keys.isEmpty || message.count == 2, "changed keys come from an invalidation")
    }

    /// The queue of requests: each is answered once, in its order, or returned at the end.
    static let replyQueue = FuzzTarget(name: "reply-queue") { bytes in
        var input = Input(bytes)
        var queue = ReplyQueue<Int>()
        let sent = Int(input.choice() % 16)
        for request in 0..<sent { queue.sent(request, replies: 1 + request % 3) }
        var answered: [Int] = []
        var others = 0
        for value in try RESPRun([input.bytes], RESPLimits()).values {
            switch queue.received(value) {
            case .reply(let request, _): answered.append(request)
            case .nothing: others += 1
            case .push:
                guard case .push = value else { throw Violation(description: "only a push is a message") }
            case .unexpected: try require(queue.count == 0, "a reply is unexpected only if none is owed")
            }
        }
        let owed = queue.end()
        try require(answered + owed == Array(0..<sent), "each request is answered once, in its order, or left")
        try require(others <= sent * 2, "no request takes more replies than it has")
        try require(queue.count == 0, "nothing is owed after the end")
    }
}

/// What a decoder reads from portions of bytes.
struct RESPRun {
    private(set) var values: [RESPValue] = []
    private var failure: RESPProtocolError?
    private var rest = 0

    init(_ portions: [ArraySlice<UInt8>], _ limits: RESPLimits) throws {
        var decoder = RESPDecoder(limits: limits)
        var came = 0
        for portion in portions {
            decoder.append(ByteBuffer(bytes: portion))
            came += portion.count
            do {
                while let value = try decoder.next() { values.append(value) }
            } catch {
                failure = error
            }
            // An element takes two bytes at least; sixteen places are free for each open aggregate, and arrays double.
            try require(decoder.reservedElements <= limits.depth * 32 + came, "no room for elements that have not come")
            try require(decoder.bufferedBytes <= min(limits.bytes, came), "no more bytes are kept than the limit")
            try require(decoder.bufferCapacity <= 4 * came + 64, "no room for bytes that have not come")
        }
        rest = decoder.bufferedBytes
    }

    static func == (lhs: RESPRun, rhs: RESPRun) -> Bool {
        lhs.failure == rhs.failure && lhs.rest == rhs.rest && areSame(lhs.values, rhs.values)
    }

    private static func areSame(_ lhs: [RESPValue], _ rhs: [RESPValue]) -> Bool {
        lhs.count == rhs.count && zip(lhs, rhs).allSatisfy(isSame)
    }

    /// Equality, where also a number that is none equals itself.
    private static func isSame(_ lhs: RESPValue, _ rhs: RESPValue) -> Bool {
        switch (lhs, rhs) {
        case (.double(let one), .double(let other)): one == other || (one.isNaN && other.isNaN)
        case (.array(let one), .array(let other)), (.map(let one), .map(let other)), (.push(let one), .push(let other)):
            areSame(one, other)
        default: lhs == rhs
        }
    }
}
