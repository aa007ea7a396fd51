import DistributedLocks

/// The fields of a JSON object. Each can be read once; a missing one and `null` are `nil`.
struct RequestFields {
    private var unread: [JSONValue.Member]

    init(_ line: [UInt8]) throws(LockError) {
        unread = try JSONReader.members(of: line)
    }

    /// Throws if a field has not been read.
    func refuseOthers() throws(LockError) {
        guard let name = unread.first?.name else { return }
        throw .invalid("the field \"\(excerpt(name))\" is unknown to dlock \(VersionText.version), or repeated")
    }

    mutating func string(_ name: String) throws(LockError) -> String? {
        try read(name, as: "a string") { $0.asString }
    }

    mutating func strings(_ name: String) throws(LockError) -> [String]? {
        try read(name, as: "an array of strings") { $0.asArray { $0.asString } }
    }

    mutating func flag(_ name: String) throws(LockError) -> Bool? {
        try read(name, as: "true or false") { if case .boolean(let flag) = $0 { flag } else { nil } }
    }

    mutating func count(_ name: String) throws(LockError) -> Int? {
        let count = try read(name, as: "an integer from 1 to \(Int32.max)") { $0.asInteger(in: 1...Int64(Int32.max)) }
        return count.map { Int($0) }
    }

    mutating func duration(_ name: String) throws(LockError) -> Duration? {
        let seconds = try read(name, as: "a number from 0 to 10 years") { $0.asNumber(in: ServeLimits.seconds) }
        return seconds.map { .microseconds(Int64(($0 * 1e6).rounded())) }
    }

    mutating func positiveDuration(_ name: String) throws(LockError) -> Duration? {
        let duration = try duration(name)
        guard duration != .zero else { throw .invalid("\"\(name)\" must be more than 0") }
        return duration
    }

    mutating func time(_ name: String) throws(LockError) -> UnixTime? {
        let seconds = try read(name, as: "a number of seconds within 10^12") { $0.asNumber(in: ServeLimits.clock) }
        return seconds.map { UnixTime(microseconds: Int64(($0 * 1e6).rounded())) }
    }

    mutating func outcome() throws(LockError) -> RunOutcome? {
        try read("outcome", as: "succeeded, failed or not_started") { $0.asString.flatMap(RunOutcome.init(rawValue:)) }
    }

    mutating func id() throws(LockError) -> Int64 {
        try require("id", as: "an integer from 0 to 2^53") { $0.asInteger(in: ServeLimits.ids) }
    }

    mutating func clock() throws(LockError) -> Double {
        try require("clock", as: "a number of seconds within 10^12") { $0.asNumber(in: ServeLimits.clock) }
    }

    /// There is at least one name.
    mutating func names() throws(LockError) -> [LockName] {
        let values = try require("names", as: Self.expectedNames) { $0.asNames }
        var names: [LockName] = []
        for value in values { names.append(try value.lockName()) }
        return names
    }

    mutating func singleName() throws(LockError) -> LockName {
        let values = try require("names", as: Self.expectedNames) { $0.asNames }
        guard values.count == 1 else { throw .invalid(#""names" must have exactly one name in this request"#) }
        return try values[0].lockName()
    }

    private static var expectedNames: String { #"an array of 1 to \#(ServeLimits.names) strings or {"hex":"…"}"# }

    /// `convert` returns `nil` for a bad value.
    private mutating func read<Value>(
        _ name: String,
        as expected: @autoclosure () -> String,
        _ convert: (JSONValue) -> Value?
    ) throws(LockError) -> Value? {
        guard let index = unread.firstIndex(where: { $0.name == name }) else { return nil }
        let json = unread.remove(at: index).value
        if case .null = json { return nil }
        guard let value = convert(json) else { throw .invalid("\"\(name)\" must be \(expected())") }
        return value
    }

    private mutating func require<Value>(
        _ name: String,
        as expected: @autoclosure () -> String,
        _ convert: (JSONValue) -> Value?
    ) throws(LockError) -> Value {
        if let value = try read(name, as: expected(), convert) { return value }
        throw .invalid("\"\(name)\" is missing; it must be \(expected())")
    }
}

extension JSONValue {
    fileprivate var asString: String? { if case .string(let text) = self { text } else { nil } }

    /// The elements of an array, if each is a string or has hexadecimal bytes.
    fileprivate var asNames: [JSONValue]? {
        guard case .array(let values) = self, (1...ServeLimits.names).contains(values.count) else { return nil }
        return values.allSatisfy { $0.asString != nil || $0.asHexadecimalBytes != nil } ? values : nil
    }

    /// For an element of ``asNames``.
    fileprivate func lockName() throws(LockError) -> LockName {
        if let asString { return try LockName(asString) }
        return try LockName(bytes: asHexadecimalBytes ?? [])
    }

    private var asHexadecimalBytes: [UInt8]? {
        guard case .object(let members) = self, members.map(\.name) == ["hex"] else { return nil }
        guard let hex = members[0].value.asString else { return nil }
        let digits = hex.compactMap(\.hexDigitValue)
        guard digits.count == hex.utf8.count, digits.count.isMultiple(of: 2) else { return nil }
        return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] * 16 + digits[$0 + 1]) }
    }

    fileprivate func asInteger(in range: ClosedRange<Int64>) -> Int64? {
        if case .integer(let integer) = self, range.contains(integer) { integer } else { nil }
    }

    fileprivate func asNumber(in range: ClosedRange<Double>) -> Double? {
        switch self {
        case .integer(let integer) where range.contains(Double(integer)): Double(integer)
        case .number(let number) where range.contains(number): number
        default: nil
        }
    }

    fileprivate func asArray<Element>(of convert: (JSONValue) -> Element?) -> [Element]? {
        guard case .array(let values) = self else { return nil }
        let elements = values.compactMap(convert)
        return elements.count == values.count ? elements : nil
    }
}
