import DistributedLocks

/// Writes JSON objects as bytes, one on each line. Every lock causes two events, and building them as a ``JSONValue``
/// or from interpolated strings took a tenth of the time of `dlock serve`.
///
/// A name or a *word* is written as it is, so it must need no escapes.
struct JSONLineWriter {
    private(set) var bytes: [UInt8] = []

    mutating func reserveCapacity(_ count: Int) {
        bytes.reserveCapacity(count)
    }

    /// Begins an object with its first member, `event`.
    mutating func begin(event: StaticString) {
        append(#"{"event":""#)
        append(event)
        append(sign: "\"")
    }

    mutating func end() {
        append("}\n")
    }

    /// An id is never negative.
    mutating func add(_ name: StaticString, id: Int64) {
        beginMember(name)
        append(digitsOf: id.magnitude)
    }

    mutating func add(_ name: StaticString, seconds: Double) {
        beginMember(name)
        append(text: seconds.description)
    }

    mutating func add(_ name: StaticString, word: String) {
        beginMember(name)
        append(sign: "\"")
        append(text: word)
        append(sign: "\"")
    }

    /// Adds nothing for `nil`.
    mutating func add(_ name: StaticString, text: String?) {
        guard let text else { return }
        add(name, value: .string(text))
    }

    mutating func add(_ name: StaticString, value: JSONValue) {
        beginMember(name)
        append(text: value.line)
    }

    mutating func add(_ member: JSONValue.Member) {
        append(sign: ",")
        append(text: JSONValue.string(member.name).line)
        append(sign: ":")
        append(text: member.value.line)
    }

    /// Adds an array of decimal strings, since a number in JavaScript has only 53 bits.
    mutating func add(_ name: StaticString, tokens: [FencingToken]) {
        beginMember(name)
        append(sign: "[")
        for (index, token) in tokens.enumerated() {
            if index > 0 { append(sign: ",") }
            append(sign: "\"")
            append(digitsOf: token.rawValue)
            append(sign: "\"")
        }
        append(sign: "]")
    }

    private mutating func beginMember(_ name: StaticString) {
        append(sign: ",")
        append(sign: "\"")
        append(name)
        append(sign: "\"")
        append(sign: ":")
    }

    private mutating func append(sign: Unicode.Scalar) {
        bytes.append(UInt8(ascii: sign))
    }

    /// `description` is generic, and allocates a string for a token.
    private mutating func append(digitsOf number: UInt64) {
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 20) { digits in
            var start = digits.count
            var rest = number
            repeat {
                start -= 1
                digits[start] = UInt8(ascii: "0") + UInt8(rest % 10)
                rest /= 10
            } while rest > 0
            bytes.append(contentsOf: UnsafeBufferPointer(rebasing: digits[start...]))
        }
    }

    private mutating func append(_ literal: StaticString) {
        literal.withUTF8Buffer { bytes.append(contentsOf: $0) }
    }

    private mutating func append(text: String) {
        var text = text
        text.withUTF8 { bytes.append(contentsOf: $0) }
    }
}
