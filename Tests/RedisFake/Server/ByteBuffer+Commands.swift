import NIOCore

extension ByteBuffer {
    /// Takes the next command of a client out; `nil` if only a part of it has arrived.
    mutating func readCommand() -> [[UInt8]]? {
        var input = self
        guard let count = input.readLength(after: "*"), count > 0 else { return nil }
        var words: [[UInt8]] = []
        for _ in 0..<count {
            guard let length = input.readLength(after: "$"), let word = input.readBytes(length: length),
                input.readBytes(length: 2) == [13, 10]
            else { return nil }
            words.append(word)
        }
        self = input
        discardReadBytes()
        return words
    }

    /// Reads a line that has a sign and a number.
    private mutating func readLength(after sign: Unicode.Scalar) -> Int? {
        guard let end = readableBytesView.firstIndex(of: 10), let line = readBytes(length: end + 1 - readerIndex),
            line.first == UInt8(ascii: sign)
        else { return nil }
        return Array(line.dropFirst().dropLast(2)).wordNumber.map { Int($0) }
    }
}
