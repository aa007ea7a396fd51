import DistributedLocks

/// Parses one request line of `dlock serve`: a JSON object (RFC 8259) of a limited depth, in strict UTF-8.
///
/// `JSONDecoder` is not used. With it, a lock from Python takes more CPU time in all processes together: about 10 % on
/// Redis, 18 % in a folder, and 24 % for 64 tasks on Redis. It also accepts repeated fields.
struct JSONReader {
    private static var malformed: LockError { .invalid("a request must be one JSON object on one line, in UTF-8") }

    /// Enough for the members of an ordinary request.
    private static let usualMembers = 6

    private let bytes: [UInt8]
    private var position = 0

    static func members(of line: [UInt8]) throws(LockError) -> [JSONValue.Member] {
        // Validation has a high fixed cost, so it is done for the whole line.
        guard String(validating: line, as: UTF8.self) != nil else { throw malformed }
        var reader = Self(bytes: line)
        guard case .object(let members) = try reader.value(depth: 1), reader.next == nil else { throw malformed }
        return members
    }

    /// A line feed cannot occur, since it ends the request.
    static func isSpace(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: " ") || byte == UInt8(ascii: "\t") || byte == UInt8(ascii: "\r")
    }

    /// Reads one value, and the whitespace around it.
    private mutating func value(depth: Int) throws(LockError) -> JSONValue {
        skipSpace()
        defer { skipSpace() }
        if next == "{" || next == "[", depth > ServeLimits.nesting {
            throw .invalid("a request has at most \(ServeLimits.nesting) levels")
        }
        switch next {
        case "{": return try object(depth: depth)
        case "[": return try array(depth: depth)
        case "\"": return .string(try string())
        case "t": return try word("true", .boolean(true))
        case "f": return try word("false", .boolean(false))
        case "n": return try word("null", .null)
        default: return try number()
        }
    }

    private mutating func object(depth: Int) throws(LockError) -> JSONValue {
        try expect("{")
        skipSpace()
        var members: [JSONValue.Member] = []
        members.reserveCapacity(Self.usualMembers)
        while !take("}") {
            if !members.isEmpty { try expect(",") }
            guard case .string(let name) = try value(depth: depth + 1) else { throw Self.malformed }
            try expect(":")
            members.append(JSONValue.Member(name: name, value: try value(depth: depth + 1)))
        }
        return .object(members)
    }

    private mutating func array(depth: Int) throws(LockError) -> JSONValue {
        try expect("[")
        skipSpace()
        var values: [JSONValue] = []
        while !take("]") {
            if !values.isEmpty { try expect(",") }
            values.append(try value(depth: depth + 1))
        }
        return .array(values)
    }

    private mutating func word(_ word: String, _ value: JSONValue) throws(LockError) -> JSONValue {
        for letter in word.unicodeScalars { try expect(letter) }
        return value
    }

    // MARK: Numbers

    private mutating func number() throws(LockError) -> JSONValue {
        let start = position
        _ = take("-")
        if !take("0") { try skipDigits() }
        if take(".") { try skipDigits() }
        if take("e") || take("E") {
            _ = take("+") || take("-")
            try skipDigits()
        }
        let text = text(since: start)
        if let integer = Int64(text) { return .integer(integer) }
        guard let number = Double(text) else { throw Self.malformed }
        return .number(number)
    }

    private mutating func skipDigits() throws(LockError) {
        let start = position
        while let next, next >= "0", next <= "9" { position += 1 }
        guard position > start else { throw Self.malformed }
    }

    // MARK: Strings

    private mutating func string() throws(LockError) -> String {
        try expect("\"")
        var string = plainText()
        while !take("\"") {
            string += try escapes()
            string += plainText()
        }
        return string
    }

    /// Reads up to the next quote, escape or control character.
    private mutating func plainText() -> String {
        let start = position
        while let next, next >= " ", next != "\"", next != "\\" { position += 1 }
        return text(since: start)
    }

    /// Reads all consecutive escapes, since a surrogate pair takes two.
    private mutating func escapes() throws(LockError) -> String {
        var units: [UInt16] = []
        while take("\\") { units.append(try take("u") ? hexadecimalUnit() : namedUnit()) }
        guard !units.isEmpty, let text = String(validating: units, as: UTF16.self) else { throw Self.malformed }
        return text
    }

    /// Reads the character after a backslash, such as the `n` of `\n`, and returns the code unit that it stands for.
    private mutating func namedUnit() throws(LockError) -> UInt16 {
        for (name, unit) in zip(#""\/bfnrt"#.unicodeScalars, "\"\\/\u{8}\u{C}\n\r\t".utf16) where take(name) {
            return unit
        }
        throw Self.malformed
    }

    private mutating func hexadecimalUnit() throws(LockError) -> UInt16 {
        var unit: UInt16 = 0
        for _ in 0..<4 {
            guard let next, let digit = Character(next).hexDigitValue else { throw Self.malformed }
            unit = unit * 16 + UInt16(digit)
            position += 1
        }
        return unit
    }

    // MARK: Bytes

    private var next: Unicode.Scalar? { position < bytes.count ? Unicode.Scalar(bytes[position]) : nil }

    private mutating func take(_ byte: Unicode.Scalar) -> Bool {
        guard next == byte else { return false }
        position += 1
        return true
    }

    private mutating func expect(_ byte: Unicode.Scalar) throws(LockError) {
        guard take(byte) else { throw Self.malformed }
    }

    private mutating func skipSpace() {
        while position < bytes.count, Self.isSpace(bytes[position]) { position += 1 }
    }

    private func text(since start: Int) -> String {
        String(decoding: bytes[start..<position], as: UTF8.self)
    }
}
