import DistributedLocks
import NIOCore

@testable import RedisLocks

extension LockKeys {
    var fence: String { companion(.fence).text }
    var clients: String { companion(.clients).text }
    var queue: String { companion(.queue).text }
    var all: [KeyBytes] { [lock] + Companion.allCases.map { companion($0) } }
}

extension KeyBytes: ExpressibleByStringLiteral, CustomDebugStringConvertible {
    /// The UTF-8 of a literal.
    public init(stringLiteral text: String) { self.init(text) }
    /// The text, with what cannot be seen escaped.
    public var debugDescription: String { text.debugDescription }
}

extension LockValue {
    /// What a client writes.
    var text: String {
        let writer = ClientTextWriter(client: client.client, prefix: "")
        return "\(owner) \(state.rawValue) \(token) \(since.microseconds) \(writer.encodedText(for: client.holder))"
    }

    /// A lock that is held.
    static func held(
        by owner: OwnerID,
        _ holder: Holder,
        client: OwnerID = OwnerID(high: 3, low: 4),
        state: State = .held,
        token: UInt64 = 1_700_000_000_000_017,
        since: Int64 = 1_700_000_000_000_016
    ) -> LockValue {
        LockValue(
            owner: owner,
            state: state,
            token: FencingToken(rawValue: token),
            since: UnixTime(microseconds: since),
            client: ClientText(client: client, holder: holder)
        )
    }
}

extension ClientTextWriter {
    /// The text for a holder, as the server gets it.
    func encodedText(for holder: Holder) -> String {
        var (command, bytes) = (RedisCommand(partWithCapacity: 0), ByteBuffer())
        command.append(text(for: Requester(holder)))
        command.write(into: &bytes)
        let word = bytes.readableBytesView.dropFirst("*1\r\n".utf8.count).drop { $0 != UInt8(ascii: "\n") }
        return String(decoding: word.dropFirst().dropLast(2), as: UTF8.self)
    }
}
