import Foundation

/// The members of a text in JSON, each with its way from the top, as jq writes it, and its type:
/// `.holders[].pid: number`.
enum JSONFields: Decodable {
    case null
    case boolean
    case number
    case string
    case array([JSONFields])
    case object([String: JSONFields])

    init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        if value.decodeNil() {
            self = .null
        } else if (try? value.decode(Bool.self)) != nil {
            self = .boolean
        } else if (try? value.decode(Double.self)) != nil {
            self = .number
        } else if (try? value.decode(String.self)) != nil {
            self = .string
        } else if let values = try? value.decode([JSONFields].self) {
            self = .array(values)
        } else {
            self = .object(try value.decode([String: JSONFields].self))
        }
    }

    /// The members of each of several texts.
    static func lines(of texts: some Sequence<some StringProtocol>) throws -> Set<String> {
        try Set(texts.flatMap { try JSONDecoder().decode(JSONFields.self, from: Data($0.utf8)).lines("") })
    }

    private func lines(_ way: String) -> [String] {
        switch self {
        case .null: ["\(way): null"]
        case .boolean: ["\(way): boolean"]
        case .number: ["\(way): number"]
        case .string: ["\(way): string"]
        case .array(let values):
            ["\(way.isEmpty ? "." : way): array"] + values.flatMap { $0.lines("\(way.isEmpty ? "." : way)[]") }
        case .object(let members): members.flatMap { $1.lines("\(way).\($0)") }
        }
    }
}
