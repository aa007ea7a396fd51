import DistributedLocks
import NIOCore

/// A request for a script, as a value. It is encoded when it is flushed.
protocol ScriptRequest: Sendable {
    associatedtype Answer: Sendable

    /// The script that serves the request if it travels alone.
    var script: Script { get }

    /// Adds the keys and arguments of the request.
    func write(to call: inout ScriptCall)

    /// Reads a reply; `nil` if it makes no sense.
    func read(_ reply: RESPValue) -> Answer?

    /// Sees the reply on the event loop, before the waiting task and before any later message. It must not block.
    func inspect(_ reply: RESPValue, sent: LeaseClock.Instant)
}

extension ScriptRequest {
    func inspect(_ reply: RESPValue, sent: LeaseClock.Instant) {}
}

/// The last arguments of a call. It has them once, however many requests it serves.
struct ScriptTrailer: Sendable {
    let arguments: [String]

    func write(to call: inout ScriptCall) {
        for argument in arguments { call.arguments.append(argument) }
    }
}

/// The keys and arguments of one call of a script.
struct ScriptCall {
    /// Whether it serves several requests, and so is a call of the script of their ``ScriptBatch/Key``.
    let isBatch: Bool
    /// Mixed into the nonces of waiters; each node of a cluster has its own.
    let salt: UInt64
    var keys: RedisCommand
    var arguments: RedisCommand

    init(requests: Int, salt: UInt64) {
        self.salt = salt
        isBatch = requests > 1
        keys = RedisCommand(partWithCapacity: 128 + 96 * requests)
        arguments = RedisCommand(partWithCapacity: 128 + 96 * requests)
    }

    /// Encodes `EVALSHA`, or `EVAL` for a server that does not know the script.
    func write(into buffer: inout ByteBuffer, _ script: Script, isKnown: Bool) {
        var command = RedisCommand(isKnown ? "EVALSHA" : "EVAL", capacity: 128)
        command.append(isKnown ? script.sha1 : script.source)
        command.append(Int64(keys.count))
        command.write(into: &buffer, followedBy: [keys, arguments])
    }
}
