import DistributedLocks
import NIOCore

@testable import RedisLocks

extension FuzzTarget {
    /// Values of the keys of locks, of this library and of other clients, and what `INFO replication` says.
    static let redisValues = FuzzTarget(name: "redis-values") { bytes in
        let text = String(decoding: bytes, as: UTF8.self)
        if let value = LockValue(text) {
            for part in [value.holder.host, value.holder.label] {
                try require((part?.count ?? 0) <= Holder.maximumLabelLength, "texts of a holder are not long")
            }
            let writer = ClientTextWriter(client: value.client.client, prefix: "")
            let again =
                "\(value.owner) \(value.state.rawValue) \(value.token) 1 \(writer.encodedText(for: value.client.holder))"
            guard let reread = LockValue(again) else { throw Violation(description: "what was written is read") }
            try require(reread.owner == value.owner && reread.token == value.token, "owner and token stay the same")
            try require(reread.client.client == value.client.client, "the client stays the same")
            try require(reread.holder.processID == value.holder.processID, "the process stays the same")
            try require(reread.holder.waitingSince == value.holder.waitingSince, "the time stays the same")
        }
        _ = WaiterText(text)
        try require(LockValue.holders(kind: "string", texts: [text]).count == 1, "a string is a holder")
        guard let identity = ReplicationIdentity(info: text) else { return }
        try require(!identity.isUnrelated(to: identity), "a server is related to itself")
    }
}

extension ClientTextWriter {
    /// The text for a holder, as the server gets it.
    func encodedText(for holder: Holder) -> String {
        var (command, bytes) = (RedisCommand(partWithCapacity: 0), ByteBuffer())
        command.append(text(for: Requester(holder)))
        command.write(into: &bytes)
        let word = bytes.readableBytesView.dropFirst("*1\r\n".utf8.count).drop { $0 != UInt8(ascii: "\n") }
        return String(decoding: word.dropFirst().dropLast(2), as: UTF8.self)
    }
}
