/// The `name=value` pairs of a DIGEST-MD5 message (RFC 2831, section 7).
struct DigestDirectives: Hashable, Sendable {
    /// The RFC's limit for a challenge, in bytes.
    static let maximumLength = 2_047

    /// The values in their order, without quotes and escapes, by their names in lower case.
    private(set) var values: [String: [[UInt8]]] = [:]

    /// Parses a message.
    init(_ message: [UInt8]) throws(SASLError) {
        guard message.count <= Self.maximumLength else { throw .malformed("it is too long") }
        var rest = message[...]
        while true {
            // The grammar allows empty elements in a list.
            rest = rest.drop { $0.isSpace || $0 == .comma }
            if rest.isEmpty { return }
            let name = try rest.takeToken()
            guard rest.take(.equals) else { throw .malformed("a directive has no value") }
            let value = try rest.take(.quote) ? rest.takeQuoted() : rest.takeToken()
            guard rest.take(.comma) || rest.isEmpty else { throw .malformed("a comma is missing") }
            values[String(decoding: name, as: UTF8.self).lowercased(), default: []].append(value)
        }
    }

    /// The value of a directive that may appear at most once.
    func single(_ name: String) throws(SASLError) -> [UInt8]? {
        let found = values[name] ?? []
        guard found.count <= 1 else { throw .malformed("\(name) is repeated") }
        return found.first
    }

    /// The comma-separated keywords of such a directive, in lower case.
    func keywords(_ name: String) throws(SASLError) -> [String]? {
        guard let value = try single(name) else { return nil }
        let words = value.split { $0.isSpace || $0 == .comma }
        return words.map { String(decoding: $0, as: UTF8.self).lowercased() }
    }

    /// A value in quotes, with its quotes and backslashes escaped.
    static func quoted(_ value: [UInt8]) -> [UInt8] {
        var text: [UInt8] = [.quote]
        for byte in value {
            if byte == .quote || byte == .backslash { text.append(.backslash) }
            text.append(byte)
        }
        text.append(.quote)
        return text
    }
}

extension ArraySlice<UInt8> {
    /// Skips white space, and then `byte` if that is next.
    fileprivate mutating func take(_ byte: UInt8) -> Bool {
        self = drop(while: \.isSpace)
        guard first == byte else { return false }
        removeFirst()
        return true
    }

    fileprivate mutating func takeToken() throws(SASLError) -> [UInt8] {
        let token = prefix(while: \.isInToken)
        guard !token.isEmpty else { throw .malformed("a name or value is missing") }
        removeFirst(token.count)
        return Array(token)
    }

    /// The value that follows an opening quote.
    fileprivate mutating func takeQuoted() throws(SASLError) -> [UInt8] {
        var value: [UInt8] = []
        while let byte = popFirst() {
            if byte == .quote { return value }
            guard let literal = byte == .backslash ? popFirst() : byte else { break }
            value.append(literal)
        }
        throw .malformed("a quote is not closed")
    }
}

extension UInt8 {
    fileprivate static let comma = UInt8(ascii: ",")
    fileprivate static let equals = UInt8(ascii: "=")
    fileprivate static let quote = UInt8(ascii: "\"")
    fileprivate static let backslash = UInt8(ascii: "\\")

    fileprivate var isSpace: Bool { " \t\r\n".utf8.contains(self) }
    fileprivate var isInToken: Bool { self > 0x20 && self < 0x7F && !#"()<>@,;:\"/[]?={}"#.utf8.contains(self) }
}
