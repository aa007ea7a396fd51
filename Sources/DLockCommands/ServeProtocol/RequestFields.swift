import DistributedLocks

/// The fields of a JSON object. Each can be read once; a missing one and `null` are `nil`.
struct RequestFields {
    private struct Key: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    private typealias Container = KeyedDecodingContainer<Key>

    private let container: Container
    private var unread: [Key]

    init(from decoder: any Decoder) throws {
        container = try decoder.container(keyedBy: Key.self)
        unread = container.allKeys
    }

    /// Throws if a field has not been read.
    func refuseOthers() throws(LockError) {
        guard let name = unread.map(\.stringValue).min() else { return }
        throw .invalid("the field \"\(excerpt(name))\" is unknown to dlock \(VersionText.version)")
    }

    mutating func string(_ name: String) throws(LockError) -> String? {
        try read(name, as: "a string") { try $0.decode(String.self, forKey: $1) }
    }

    mutating func strings(_ name: String) throws(LockError) -> [String]? {
        try read(name, as: "an array of strings") { try $0.decode([String].self, forKey: $1) }
    }

    mutating func flag(_ name: String) throws(LockError) -> Bool? {
        try read(name, as: "true or false") { try $0.decode(Bool.self, forKey: $1) }
    }

    mutating func count(_ name: String) throws(LockError) -> Int? {
        try read(name, as: "an integer from 1 to \(Int32.max)") { container, key in
            let count = try container.decode(Int32.self, forKey: key)
            return count >= 1 ? Int(count) : nil
        }
    }

    mutating func duration(_ name: String) throws(LockError) -> Duration? {
        try read(name, as: "a number of seconds, from 0 to 10 years") { container, key in
            let seconds = try container.decode(Double.self, forKey: key)
            return ServeLimits.seconds.contains(seconds) ? .microseconds(Int64((seconds * 1e6).rounded())) : nil
        }
    }

    mutating func id() throws(LockError) -> Int64 {
        try require("id", as: "an integer from 0 to 2^53") { container, key in
            let id = try container.decode(Int64.self, forKey: key)
            return ServeLimits.ids.contains(id) ? id : nil
        }
    }

    mutating func clock() throws(LockError) -> Double {
        try require("clock", as: "a number of seconds within 10^12") { container, key in
            let seconds = try container.decode(Double.self, forKey: key)
            return ServeLimits.clock.contains(seconds) ? seconds : nil
        }
    }

    /// The bytes of each name; there is at least one.
    mutating func names() throws(LockError) -> [[UInt8]] {
        try require("names", as: #"an array of 1 to \#(ServeLimits.names) strings or {"hex":"…"}"#) { container, key in
            var list = try container.nestedUnkeyedContainer(forKey: key)
            guard let count = list.count, (1...ServeLimits.names).contains(count) else { return nil }
            var names: [[UInt8]] = []
            while !list.isAtEnd {
                guard let name = try Self.nextName(in: &list) else { return nil }
                names.append(name)
            }
            return names
        }
    }

    private static func nextName(in list: inout any UnkeyedDecodingContainer) throws -> [UInt8]? {
        if let text = try? list.decode(String.self) { return Array(text.utf8) }
        let object = try list.decode([String: String].self)
        guard object.count == 1, let hex = object["hex"] else { return nil }
        let digits = hex.compactMap(\.hexDigitValue)
        guard digits.count == hex.utf8.count, digits.count.isMultiple(of: 2) else { return nil }
        return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] * 16 + digits[$0 + 1]) }
    }

    /// `decode` throws or returns `nil` for a bad value.
    private mutating func read<Value>(
        _ name: String,
        as expected: @autoclosure () -> String,
        _ decode: (Container, Key) throws -> Value?
    ) throws(LockError) -> Value? {
        guard let index = unread.firstIndex(where: { $0.stringValue == name }) else { return nil }
        let key = unread.remove(at: index)
        if let value = try? decode(container, key) { return value }
        if (try? container.decodeNil(forKey: key)) == true { return nil }
        throw .invalid("\"\(name)\" must be \(expected())")
    }

    private mutating func require<Value>(
        _ name: String,
        as expected: @autoclosure () -> String,
        _ decode: (Container, Key) throws -> Value?
    ) throws(LockError) -> Value {
        if let value = try read(name, as: expected(), decode) { return value }
        throw .invalid("\"\(name)\" is missing; it must be \(expected())")
    }
}
