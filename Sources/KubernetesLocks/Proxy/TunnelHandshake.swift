import NetworkSupport

/// Asks a proxy for a tunnel to a server, without I/O. No failure quotes the proxy, which may repeat a password.
protocol TunnelHandshake: Sendable {
    /// The first message.
    var greeting: [UInt8] { get }

    /// Reads all that the proxy has sent since the last message to it.
    mutating func read(_ reply: [UInt8]) throws(ConnectionFailure) -> TunnelStep
}

enum TunnelStep: Equatable {
    /// The reply is incomplete.
    case wait
    case send([UInt8])
    /// The client speaks first in TLS and HTTP, so none of the bytes so far are the server's.
    case established
}

extension ConnectionFailure {
    static let proxyLogin = ConnectionFailure(
        .denied,
        "the proxy denies access; check the user and password in its URL"
    )
}
