#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// An untyped JSON tree, for Kubernetes objects and kubeconfigs.
///
/// An update replaces the whole object, so it has to keep the fields that this version does not know. Typed decoding
/// would drop them.
enum JSON: Hashable, Sendable {
    case null
    case bool(Bool)
    case integer(Int64)
    case number(Double)
    case string(String)
    case array([JSON])
    case object([String: JSON])

    /// Limits nesting, since decoding is recursive and threads have small stacks.
    private static let maximumDepth = 32

    /// Parses a JSON object; `nil` for anything else. The decoder's error is dropped, since it may quote a secret.
    init?(parsing bytes: some Sequence<UInt8>) {
        guard let members = try? JSONDecoder().decode([String: JSON].self, from: Data(bytes)) else { return nil }
        self = .object(members)
    }

    var text: String {
        get throws {
            let encoder = JSONEncoder()
            encoder.outputFormatting = .withoutEscapingSlashes
            return String(decoding: try encoder.encode(self), as: UTF8.self)
        }
    }

    /// The value of a string; `nil` also for an empty one, which Kubernetes treats as absent.
    var string: String? { if case .string(let text) = self, !text.isEmpty { text } else { nil } }
    var integer: Int64? { if case .integer(let number) = self { number } else { nil } }
    var elements: [JSON] { if case .array(let elements) = self { elements } else { [] } }
    var members: [String: JSON] { if case .object(let members) = self { members } else { [:] } }

    /// A member of an object. A missing member reads as null, and assigning null removes it.
    subscript(key: String) -> JSON {
        get { members[key] ?? .null }
        set {
            var members = members
            members[key] = newValue == .null ? nil : newValue
            self = .object(members)
        }
    }
}

extension JSON: Codable {
    init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        if let text = try? value.decode(String.self) {
            self = .string(text)
        } else if decoder.codingPath.count > Self.maximumDepth {
            throw DecodingError.dataCorruptedError(in: value, debugDescription: "nested too deeply")
        } else if let members = try? value.decode([String: JSON].self) {
            self = .object(members)
        } else if let number = try? value.decode(Int64.self) {
            self = .integer(number)
        } else if let elements = try? value.decode([JSON].self) {
            self = .array(elements)
        } else if let flag = try? value.decode(Bool.self) {
            self = .bool(flag)
        } else {
            self = try value.decodeNil() ? .null : .number(value.decode(Double.self))
        }
    }

    func encode(to encoder: any Encoder) throws {
        var value = encoder.singleValueContainer()
        switch self {
        case .null: try value.encodeNil()
        case .bool(let flag): try value.encode(flag)
        case .integer(let number): try value.encode(number)
        case .number(let number): try value.encode(number)
        case .string(let text): try value.encode(text)
        case .array(let elements): try value.encode(elements)
        case .object(let members): try value.encode(members)
        }
    }
}

extension JSON: ExpressibleByDictionaryLiteral, ExpressibleByStringInterpolation {
    init(dictionaryLiteral members: (String, JSON)...) { self = .object(Dictionary(members) { $1 }) }
    init(stringLiteral text: String) { self = .string(text) }
}
