import NetworkSupport

/// The client's side of the protocol that asks a proxy for a tunnel, without I/O. ``TunnelHandler`` moves the bytes.
///
/// No failure may quote the proxy's reply, which could repeat a password.
protocol TunnelHandshake: Sendable {
    /// The message that the client sends as soon as it is connected.
    var firstMessage: [UInt8] { get }

    /// Parses all bytes that the proxy has sent since the client's last message, and returns what to do next.
    mutating func read(_ reply: [UInt8]) throws(ConnectionFailure) -> TunnelStep
}

enum TunnelStep: Equatable {
    /// The reply is incomplete.
    case wait
    case send([UInt8])
    /// The tunnel is open. The client speaks first in TLS and HTTP, so none of the bytes so far are the server's.
    case established
}

extension ConnectionFailure {
    static let proxyLogin = ConnectionFailure(
        .denied,
        "the proxy denies access; check the user and password in its URL"
    )
}
