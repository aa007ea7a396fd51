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
        members.compactMap { name, value in value.map { Member(name: name, value: $0) } }
    }

    /// An object of the members that have a value.
    static func object(_ members: KeyValuePairs<String, JSONValue?>) -> JSONValue {
        .object(Self.members(members))
    }

    /// The value as one line.
    var line: String {
        switch self {
        case .array(let values):
            "[" + values.map(\.line).joined(separator: ",") + "]"
        case .object(let members):
            "{" + members.map { "\(Self.quoted($0.name)):\($0.value.line)" }.joined(separator: ",") + "}"
        case .encoded(let line): line
        case .null: "null"
        case .string(let text): Self.quoted(text)
        case .integer(let value): "\(value)"
        case .unsigned(let value): "\(value)"
        case .number(let value) where !value.isFinite: "null"
        case .number(let value): value == value.rounded() && abs(value) < 1e15 ? "\(Int64(value))" : "\(value)"
        case .boolean(let value): value ? "true" : "false"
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
            block("{", members.map { "\(Self.quoted($0.name)): \($0.value.lines(indent: inner))" }, "}")
        default: line
        }
    }

    /// A JSON string that is safe on a terminal: characters that `printable` makes visible are escaped.
    private static func quoted(_ text: String) -> String {
        text.unicodeScalars.reduce(into: "\"") { result, scalar in
            switch scalar {
            case "\"": result += "\\\""
            case "\\": result += "\\\\"
            case "\n": result += "\\n"
            case "\t": result += "\\t"
            case _ where isControl(scalar): for unit in scalar.utf16 { result += "\\u" + unit.hexadecimal(digits: 4) }
            default: result.unicodeScalars.append(scalar)
            }
        } + "\""
    }
}
