package import NIOCore

/// An open connection, as the driver of a protocol uses it; on the event loop.
package protocol Transport: Sendable {
    /// Sends bytes, after all earlier ones.
    func write(_ bytes: ByteBuffer)

    /// Ends the connection; bytes that were sent before may still arrive.
    func close()

    /// A way for other threads to write while the event loop has nothing to write; `nil` where there is none.
    func makeDirectSocket() -> DirectSocket?

    /// Encrypts all further bytes, for a protocol that negotiates TLS. A failed handshake ends the connection.
    func startTLS() throws(ConnectionFailure)

    /// The server's certificate in DER, after the TLS handshake.
    var peerCertificate: [UInt8]? { get }

    /// This end of a TCP connection; `nil` for other kinds.
    var localAddress: HostAddress? { get }

    /// Passes the bytes to handlers of SwiftNIO. The receiver then gets only the end of the connection.
    func install(_ handlers: [any ChannelHandler]) throws -> any Channel
}

extension Transport {
    /// None.
    package func makeDirectSocket() -> DirectSocket? { nil }

    /// Fails.
    package func startTLS() throws(ConnectionFailure) { throw ConnectionFailure(.unusable, "TLS is not available") }

    /// None.
    package var peerCertificate: [UInt8]? { nil }

    /// None.
    package var localAddress: HostAddress? { nil }

    /// Fails.
    package func install(_ handlers: [any ChannelHandler]) throws -> any Channel {
        throw ConnectionFailure(.unusable, "the connection has no channel")
    }
}

/// Receives the bytes of one connection, on the event loop.
package struct TransportReceiver {
    /// Bytes have arrived.
    package var onBytes: (ByteBuffer) -> Void
    /// The connection has ended, for the given reason. Called once, and only if the connection had been opened.
    package var onEnd: (ConnectionFailure) -> Void

    /// Makes a receiver.
    package init(onBytes: @escaping (ByteBuffer) -> Void, onEnd: @escaping (ConnectionFailure) -> Void) {
        self.onBytes = onBytes
        self.onEnd = onEnd
    }
}

/// Looks names up and opens connections: the network, or a simulation of one. All methods are called on the event loop.
package protocol Dialer: Sendable {
    /// The addresses of a name, the preferred ones first, in a future.
    ///
    /// The future may fail with ``ConnectionFailure``; any other error counts as one that passes.
    func resolve(_ name: ServerName) -> EventLoopFuture<[Endpoint]>

    /// Opens a connection, with TLS if the configuration says so, in a future.
    ///
    /// The future may fail with ``ConnectionFailure``; any other error counts as one that passes.
    func open(_ endpoint: Endpoint, _ receiver: TransportReceiver) -> EventLoopFuture<any Transport>
}
