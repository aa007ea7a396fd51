import NIOCore
import NetworkTestSupport

@testable import ZooKeeperLocks

/// What the bytes of a process look like if its client has a flaw.
final class FlawedWire {
    private let flaw: ZooKeeperFlaw
    /// The last handshake on each connection.
    private var handshakes: [Int: ByteBuffer] = [:]
    /// The connections on which the servers have answered the handshake.
    private var answered: Set<Int> = []
    /// The requests to make a node, by connection and number.
    private var creations: Set<[Int32]> = []
    /// The last reply to one of those: when it came, and what it said.
    private var creation: (time: Int64, link: Int, body: ByteBuffer)?
    /// When something else than an event came last.
    private var lastReply: (time: Int64, link: Int)?

    init(_ flaw: ZooKeeperFlaw) {
        self.flaw = flaw
    }

    /// What becomes of bytes that are sent.
    func sent(_ bytes: ByteBuffer, on link: Int) -> ByteBuffer {
        var (bytes, changed) = (bytes, ByteBuffer())
        while let frame = bytes.readLengthPrefixedSlice(as: Int32.self) {
            guard let frame = sent(frame: frame, on: link) else { continue }
            changed.writeInteger(Int32(frame.readableBytes))
            changed.writeImmutableBuffer(frame)
        }
        return changed
    }

    private func sent(frame: ByteBuffer, on link: Int) -> ByteBuffer? {
        var frame = frame
        guard handshakes[link] != nil else {
            handshakes[link] = frame
            return frame
        }
        let xid = frame.getInteger(at: frame.readerIndex, as: Int32.self) ?? 0
        let code = frame.getInteger(at: frame.readerIndex + 4, as: Int32.self).flatMap { OpCode(rawValue: $0) }
        switch (flaw, code) {
        case (.setsNoWatchAgain, .setWatches): if xid == Xid.setWatches { return nil }
        case (.persistentNodes, .create2):
            // What it says of the mode is last: sequential and ephemeral becomes sequential.
            if frame.getInteger(at: frame.writerIndex - 4, as: Int32.self) == 3 {
                frame.setInteger(Int32(2), at: frame.writerIndex - 4)
            }
        case (.mixesReplies, .create2): creations.insert([Int32(link), xid])
        default: break
        }
        return frame
    }

    /// What becomes of a message that arrives.
    func arrived(_ message: ByteBuffer, on link: Int, at time: Int64) -> ByteBuffer? {
        guard answered.contains(link) else {
            answered.insert(link)
            return flaw == .ignoresExpiry ? answer(message, to: handshakes[link]) : message
        }
        let xid = message.getInteger(at: message.readerIndex + 4, as: Int32.self) ?? 0
        switch flaw {
        case .deaf: return xid == Xid.event ? nil : message
        case .missesWakeUp:
            guard xid == Xid.event else {
                lastReply = (time, link)
                return message
            }
            return lastReply.map { $0 == (time, link) } == true ? nil : message
        case .mixesReplies:
            guard creations.remove([Int32(link), xid]) != nil else { return message }
            return mixed(message, on: link, at: time)
        default: return message
        }
    }

    /// The reply to another creation, if that has come at the same time.
    private func mixed(_ message: ByteBuffer, on link: Int, at time: Int64) -> ByteBuffer {
        // Length, number of the request, transaction, error.
        let header = 4 + 4 + 8 + 4
        var message = message
        guard message.readableBytes > header else { return message }
        let body = message.getSlice(at: message.readerIndex + header, length: message.readableBytes - header)
        if let creation, creation.time == time, creation.link == link,
            creation.body.readableBytes == body?.readableBytes
        {
            message.setBuffer(creation.body, at: message.readerIndex + header)
        }
        creation = body.map { (time, link, $0) }
        return message
    }

    /// The answer that the session goes on, in place of the answer that it has expired.
    private func answer(_ message: ByteBuffer, to handshake: ByteBuffer?) -> ByteBuffer {
        var message = message
        // Protocol, timeout, session, password; and protocol, transaction, timeout, session, password.
        let (response, request) = (message.readerIndex + 4, handshake?.readerIndex ?? 0)
        guard let handshake, message.getInteger(at: response + 8, as: Int64.self) == 0,
            let timeout = handshake.getInteger(at: request + 12, as: Int32.self),
            let session = handshake.getInteger(at: request + 16, as: Int64.self), session != 0
        else { return message }
        message.setInteger(timeout, at: response + 4)
        message.setInteger(session, at: response + 8)
        if let password = handshake.getSlice(at: request + 28, length: ConnectRequest.passwordLength) {
            message.setBuffer(password, at: response + 20)
        }
        return message
    }
}
