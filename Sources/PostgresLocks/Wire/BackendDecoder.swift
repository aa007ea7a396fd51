import NIOCore
import NetworkSupport

/// Splits the byte stream from a PostgreSQL server into messages: a value without I/O.
///
/// A message is a type byte, a 32-bit length that counts itself, and a body. The length is checked before the body is
/// awaited, so a faulty server cannot make the client buffer without limit.
struct BackendDecoder: Sendable {
    /// The limit for the rows of one reply, in bytes. The largest status has 55 MB.
    static let maximumRowLength = 64 << 20
    /// The limit for any other message. It is this large because an error of the installation quotes its SQL.
    static let maximumLength = 1 << 20

    private var buffer = ByteBuffer()

    mutating func append(_ bytes: ByteBuffer) {
        guard buffer.readableBytes > 0 else { return buffer = bytes }
        buffer.discardReadBytes()
        buffer.writeImmutableBuffer(bytes)
    }

    /// The next message; `nil` if it is not complete.
    mutating func next() throws(ConnectionFailure) -> BackendMessage? {
        guard let (byte, size) = buffer.peekMultipleIntegers(as: (UInt8, Int32).self) else { return nil }
        let (type, length) = (Unicode.Scalar(byte), Int(size))
        guard (4...(type == "D" ? Self.maximumRowLength : Self.maximumLength)).contains(length) else {
            throw .violation("a message of \(length) bytes")
        }
        guard var body = buffer.getSlice(at: buffer.readerIndex + 5, length: length - 4) else { return nil }
        buffer.moveReaderIndex(forwardBy: length + 1)
        guard let message = BackendMessage(type: type, &body) else {
            throw .violation("a malformed message of type \(byte)")
        }
        return message
    }
}

extension ConnectionFailure {
    /// The server has sent something that the protocol does not allow.
    static func violation(_ what: String) -> Self {
        Self(.unusable, "it does not speak the PostgreSQL protocol (\(what)); check the port")
    }
}
