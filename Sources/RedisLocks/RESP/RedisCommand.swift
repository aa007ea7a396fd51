import NIOCore

/// A command, encoded as servers expect it: an array of bulk strings.
///
/// Words are encoded as they are added, straight into the one buffer of the command. The head, which says how many
/// there are, is made when the command is written, and so is always right.
struct RedisCommand: Sendable {
    /// The first word: a literal of this program, and so no secret.
    let name: StaticString
    /// How many words there are, with the name.
    private(set) var count = 0
    /// The size of the encoded words.
    private var byteCount = 0
    /// The encoded words, and room for more. Each write to a `ByteBuffer` would cost as much as the encoding.
    private var storage: [UInt8]

    /// Begins a command to which words will be added.
    ///
    /// - Parameters:
    ///   - name: The first word.
    ///   - capacity: How many bytes it will have in the end, about.
    init(_ name: StaticString, capacity: Int) {
        self.name = name
        storage = Array(unsafeUninitializedCapacity: capacity) { $1 = capacity }
        name.withUTF8Buffer { append(UnsafeRawBufferPointer($0)) }
    }

    /// Begins a part of a command, which has no name.
    init(partWithCapacity capacity: Int) {
        name = ""
        storage = Array(unsafeUninitializedCapacity: capacity) { $1 = capacity }
    }

    /// A command that is written down at once: `RedisCommand("CONFIG", "GET", "maxmemory")`.
    init(_ name: StaticString, _ words: String...) {
        self.init(name, capacity: 128)
        for word in words { append(word) }
    }

    /// Adds a word: the UTF-8 of `text`.
    mutating func append(_ text: String) {
        let added: Void? = text.utf8.withContiguousStorageIfAvailable { append(UnsafeRawBufferPointer($0)) }
        if added == nil { append(Array(text.utf8)) }
    }

    /// Adds a word: `bytes` as they are.
    mutating func append(_ bytes: [UInt8]) {
        bytes.withUnsafeBytes { append($0) }
    }

    /// Adds a word of `length` bytes, all of which `fill` writes.
    mutating func append(length: Int, _ fill: (UnsafeMutableRawBufferPointer) -> Void) {
        count += 1
        extend(byAtMost: length + Self.headRoom + 2) { target in
            let start = Self.writeHead(UInt8(ascii: "$"), UInt64(length), to: target)
            let end = start + length
            fill(UnsafeMutableRawBufferPointer(rebasing: target[start..<end]))
            target[end] = Self.carriageReturn
            target[end + 1] = Self.lineFeed
            return end + 2
        }
    }

    /// `write` gets the room behind the words, and returns how much of it is used.
    private mutating func extend(byAtMost size: Int, _ write: (UnsafeMutableRawBufferPointer) -> Int) {
        let start = byteCount
        // In a debug build, `repeatElement` would append byte by byte.
        if start + size > storage.count { storage += [UInt8](repeating: 0, count: max(size, start)) }
        byteCount += storage.withUnsafeMutableBytes { write(.init(rebasing: $0[start...])) }
    }

    /// Adds a word: the decimal digits of `number`.
    mutating func append(_ number: Int64) {
        withUnsafeTemporaryAllocation(byteCount: 20, alignment: 1) { digits in
            var count = 0
            if number < 0 {
                digits[0] = UInt8(ascii: "-")
                count = 1
            }
            Self.write(number.magnitude, to: digits, at: &count)
            append(UnsafeRawBufferPointer(rebasing: digits[..<count]))
        }
    }

    /// Adds the command to what will be sent, followed by `parts`.
    func write(into buffer: inout ByteBuffer, followedBy parts: [RedisCommand] = []) {
        buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: Self.headRoom) { target in
            Self.writeHead(UInt8(ascii: "*"), UInt64(parts.reduce(count) { $0 + $1.count }), to: target)
        }
        writeWords(into: &buffer)
        for part in parts { part.writeWords(into: &buffer) }
    }

    private func writeWords(into buffer: inout ByteBuffer) {
        storage.withUnsafeBytes { _ = buffer.writeBytes(UnsafeRawBufferPointer(rebasing: $0[..<byteCount])) }
    }

    /// Adds a word: `bytes` as they are.
    mutating func append(_ bytes: UnsafeRawBufferPointer) {
        append(length: bytes.count) { $0.copyMemory(from: bytes) }
    }

    /// The type byte, a number and the end of the line.
    ///
    /// - Returns: How many bytes it took; never more than ``headRoom``.
    private static func writeHead(_ type: UInt8, _ number: UInt64, to target: UnsafeMutableRawBufferPointer) -> Int {
        target[0] = type
        var index = 1
        write(number, to: target, at: &index)
        target[index] = carriageReturn
        target[index + 1] = lineFeed
        return index + 2
    }

    /// Writes the digits of `number`, and moves `index` behind them.
    static func write(_ number: UInt64, to target: UnsafeMutableRawBufferPointer, at index: inout Int) {
        index += digitCount(of: number)
        var (place, rest) = (index, number)
        repeat {
            place &-= 1
            target[place] = UInt8(ascii: "0") &+ UInt8(truncatingIfNeeded: rest % 10)
            rest /= 10
        } while rest > 0
    }

    static func digitCount(of number: UInt64) -> Int {
        var (count, limit) = number < 1_000_000_000_000_000 ? (1, UInt64(10)) : (16, 10_000_000_000_000_000)
        while count < 20, number >= limit { (count, limit) = (count + 1, limit &* 10) }
        return count
    }

    /// A type byte, twenty digits and the end of a line.
    private static let headRoom = 23
    private static let carriageReturn: UInt8 = 0x0D
    private static let lineFeed: UInt8 = 0x0A
}

extension RedisCommand: CustomStringConvertible, CustomReflectable {
    /// The first word only: arguments may be secrets.
    var description: String { "\(name)" }
    /// The first word only, here too.
    var customMirror: Mirror { Mirror(self, children: ["name": "\(name)"]) }
}
