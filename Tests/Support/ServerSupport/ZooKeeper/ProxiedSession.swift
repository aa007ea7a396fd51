@testable import ZooKeeperFake

/// What the server has said of a session.
struct ProxiedSession: Sendable, Equatable {
    var number: Int64
    var password: [UInt8]
    /// The timeout in milliseconds.
    var timeout: Int32
}

extension ProxiedReply {
    /// The session in the answer to a handshake; `nil` if this is another reply.
    var session: ProxiedSession? {
        guard operation == .handshake, let timeout = frame.int(at: 4) else { return nil }
        return ProxiedSession(
            number: frame.long(at: 8) ?? 0,
            password: Array(frame.body.dropFirst(20).prefix(16)),
            timeout: timeout
        )
    }
}
