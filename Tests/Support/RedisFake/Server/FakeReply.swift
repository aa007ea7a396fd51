import NIOCore

/// What a server says: a reply, or a message.
indirect enum FakeReply: Hashable {
    case status(String)
    /// The whole line, with its code.
    case error(String)
    case integer(Int64)
    case double(Double)
    case bulk([UInt8])
    case null
    case array([FakeReply])
    /// Keys and values in turn; a list in version 2.
    case map([FakeReply])
    /// A message; a list in version 2.
    case push([FakeReply])
    /// No reply, since the messages that were sent are the reply.
    case nothing

    static let ok = FakeReply.status("OK")

    /// The UTF-8 of a text.
    static func text(_ text: String) -> FakeReply { .bulk(.init(word: text)) }

    /// A list of byte strings.
    static func words(_ words: [[UInt8]]) -> FakeReply { .array(words.map { .bulk($0) }) }

    /// Writes the bytes.
    ///
    /// - Parameters:
    ///   - version: The version of the protocol, 2 or 3.
    ///   - buffer: Where to.
    func write(version: Int, into buffer: inout ByteBuffer) {
        switch self {
        case .status(let text): buffer.writeString("+\(text)\r\n")
        case .error(let text): buffer.writeString("-\(text)\r\n")
        case .integer(let number): buffer.writeString(":\(number)\r\n")
        case .double(let number):
            let text = FakeScore.text(number)
            buffer.writeString(version == 3 ? ",\(text)\r\n" : "$\(text.utf8.count)\r\n\(text)\r\n")
        case .bulk(let bytes):
            buffer.writeString("$\(bytes.count)\r\n")
            buffer.writeBytes(bytes)
            buffer.writeString("\r\n")
        case .null: buffer.writeString(version == 3 ? "_\r\n" : "$-1\r\n")
        case .array(let items): Self.write("*", items, items.count, version, &buffer)
        case .map(let items):
            version == 3
                ? Self.write("%", items, items.count / 2, version, &buffer)
                : Self.write("*", items, items.count, version, &buffer)
        case .push(let items): Self.write(version == 3 ? ">" : "*", items, items.count, version, &buffer)
        case .nothing: break
        }
    }

    private static func write(
        _ type: String,
        _ items: [FakeReply],
        _ count: Int,
        _ version: Int,
        _ buffer: inout ByteBuffer
    ) {
        buffer.writeString("\(type)\(count)\r\n")
        for item in items { item.write(version: version, into: &buffer) }
    }
}

extension FakeReply {
    /// Reads a whole reply of version 2 of the protocol, which a script has made.
    ///
    /// - Parameter bytes: The bytes.
    init(version2 bytes: [UInt8]) {
        var position = 0
        self = Self.read(bytes, &position)
    }

    private static func read(_ bytes: [UInt8], _ position: inout Int) -> FakeReply {
        guard position < bytes.count, let end = bytes[position...].firstIndex(of: 13) else { return .null }
        let type = bytes[position]
        let line = Array(bytes[position + 1..<end])
        position = end + 2
        switch type {
        case UInt8(ascii: "+"): return .status(line.wordText)
        case UInt8(ascii: "-"): return .error(line.wordText)
        case UInt8(ascii: ":"): return .integer(Int64(line.wordText) ?? 0)
        case UInt8(ascii: "$"):
            guard let count = Int(line.wordText), count >= 0, position + count <= bytes.count else { return .null }
            defer { position += count + 2 }
            return .bulk(Array(bytes[position..<position + count]))
        default:
            guard let count = Int(line.wordText), count >= 0 else { return .null }
            return .array((0..<count).map { _ in read(bytes, &position) })
        }
    }
}
