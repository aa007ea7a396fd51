import NIOCore

@testable import RedisLocks

extension RESPValue {
    /// A string of these letters.
    static func text(_ text: String) -> RESPValue { .string(ByteBuffer(string: text)) }
}
