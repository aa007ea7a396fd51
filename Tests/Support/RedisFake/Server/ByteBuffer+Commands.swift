import NIOCore

extension ByteBuffer {
    /// Takes the next command of a client out; `nil` if only a part of it has arrived.
    mutating func readCommand() -> [[UInt8]]? {
        var input = self
        guard let count = input.readLength(after: "*"), count > 0 else { return nil }
        var words: [[UInt8]] = []
        for _ in 0..<count {
            guard let length = input.readLength(after: "$"), let word = input.readBytes(length: length),
                input.readInteger(as: UInt16.self) == 0x0D0A
            else { return nil }
            words.append(word)
        }
        self = input
        discardReadBytes()
        return words
    }

    /// Reads a line that has a sign and a number.
    private mutating func readLength(after sign: Unicode.Scalar) -> Int? {
        let line = withUnsafeReadableBytes { bytes -> (number: Int, length: Int)? in
            guard bytes.first == UInt8(ascii: sign), let end = bytes.firstIndex(of: 10), end > 2 else { return nil }
            return Int(String(decoding: bytes[1..<end - 1], as: UTF8.self)).map { ($0, end + 1) }
        }
        moveReaderIndex(forwardBy: line?.length ?? 0)
        return line?.number
    }
}
