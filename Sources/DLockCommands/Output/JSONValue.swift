import DistributedLocks

/// A value of JSON (RFC 8259). Members of an object stay in their order.
enum JSONValue: Hashable, Sendable {
    case null
    case string(String)
    case integer(Int64)
    case unsigned(UInt64)
    case number(Double)
    case boolean(Bool)
    case array([JSONValue])
    case object([Member])
    /// The ``line`` of a value that is written many times.
    case encoded(String)

    /// A member of an object.
    struct Member: Hashable, Sendable {
        var name: String
        var value: JSONValue
    }

    /// The members that have a value.
    static func members(_ members: KeyValuePairs<String, JSONValue?>) -> [Member] {
        var present: [Member] = []
        present.add(members)
        return present
    }

    /// An object of the members that have a value.
    static func object(_ members: KeyValuePairs<String, JSONValue?>) -> JSONValue {
        .object(Self.members(members))
    }

    /// The value as one line.
    var line: String {
        var bytes: [UInt8] = []
        write(to: &bytes)
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Appends ``line``.
    func write(to bytes: inout [UInt8]) {
        switch self {
        case .array(let values):
            bytes.append(UInt8(ascii: "["))
            for (index, value) in values.enumerated() {
                if index > 0 { bytes.append(UInt8(ascii: ",")) }
                value.write(to: &bytes)
            }
            bytes.append(UInt8(ascii: "]"))
        case .object(let members):
            bytes.append(UInt8(ascii: "{"))
            for (index, member) in members.enumerated() {
                if index > 0 { bytes.append(UInt8(ascii: ",")) }
                Self.write(quoting: member.name, to: &bytes)
                bytes.append(UInt8(ascii: ":"))
                member.value.write(to: &bytes)
            }
            bytes.append(UInt8(ascii: "}"))
        case .string(let text): Self.write(quoting: text, to: &bytes)
        case .encoded(let line): bytes += line.utf8
        case .null: bytes += "null".utf8
        case .integer(let value): bytes += String(value).utf8
        case .unsigned(let value): bytes += String(value).utf8
        case .number(let value) where !value.isFinite: bytes += "null".utf8
        case .number(let value) where value == value.rounded() && abs(value) < 1e15: bytes += String(Int64(value)).utf8
        case .number(let value): bytes += value.description.utf8
        case .boolean(let value): bytes += value.description.utf8
        }
    }

    /// The value in lines, for people too.
    var document: String { lines(indent: "") }

    private func lines(indent: String) -> String {
        let inner = indent + "  "
        func block(_ open: String, _ parts: [String], _ close: String) -> String {
            parts.isEmpty
                ? open + close
                : open + "\n" + parts.map { inner + $0 }.joined(separator: ",\n") + "\n" + indent + close
        }
        return switch self {
        case .array(let values):
            block("[", values.map { $0.lines(indent: inner) }, "]")
        case .object(let members):
            block("{", members.map { "\(JSONValue.string($0.name).line): \($0.value.lines(indent: inner))" }, "}")
        default: line
        }
    }

    /// Appends a JSON string that is safe on a terminal: characters that `printable` makes visible are escaped.
    private static func write(quoting text: String, to bytes: inout [UInt8]) {
        bytes.append(UInt8(ascii: "\""))
        if text.utf8.allSatisfy(isPlain) {
            bytes += text.utf8
        } else {
            write(escaping: text, to: &bytes)
        }
        bytes.append(UInt8(ascii: "\""))
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        (UInt8(ascii: " ")...UInt8(ascii: "~")).contains(byte) && byte != UInt8(ascii: "\"")
            && byte != UInt8(ascii: "\\")
    }

    private static func write(escaping text: String, to bytes: inout [UInt8]) {
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\"": bytes += #"\""#.utf8
            case "\\": bytes += #"\\"#.utf8
            case "\n": bytes += #"\n"#.utf8
            case "\t": bytes += #"\t"#.utf8
            case " "..."~": bytes.append(UInt8(ascii: scalar))
            case _ where isControl(scalar):
                for unit in scalar.utf16 { bytes += (#"\u"# + unit.hexadecimal(digits: 4)).utf8 }
            default: bytes += scalar.utf8
            }
        }
    }
}

extension [JSONValue.Member] {
    /// Appends the members that have a value.
    mutating func add(_ members: KeyValuePairs<String, JSONValue?>) {
        for case (let name, let value?) in members { append(JSONValue.Member(name: name, value: value)) }
    }
}
