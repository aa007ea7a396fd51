/// What a ``FaultProxy`` knows of a protocol: where a message ends, and which reply belongs to which request.
///
/// Only the functions count; there are no values of such a type.
package protocol ProxiedProtocol: Sendable {
    /// One message with its bytes, in either direction.
    associatedtype Frame: ProxiedFrame
    /// A frame from the client, with what tests ask of it.
    associatedtype Request: Sendable
    /// A frame from the server, with what tests ask of it.
    associatedtype Reply: Sendable

    /// Takes the next frame from the beginning of the received bytes; `nil` if it is not complete.
    ///
    /// - Throws: If the bytes are no frame. The proxy then cuts the connection.
    static func frame(takingFrom received: inout [UInt8]) throws -> Frame?

    /// The request in a frame from the client.
    ///
    /// - Parameters:
    ///   - frame: The frame.
    ///   - isFirst: Whether it is the first frame of its connection.
    ///   - connection: The number of the connection; the first one is 1.
    /// - Returns: The request.
    static func request(_ frame: Frame, isFirst: Bool, connection: Int) -> Request

    /// Whether the server answers a request with a reply of its own.
    static func hasReply(_ request: Request) -> Bool

    /// Whether a frame from the server is the reply to a request. The oldest request for which this holds gets the
    /// reply; a frame that belongs to no request is an event.
    static func isReply(_ frame: Frame, to request: Request) -> Bool

    /// The reply in a frame from the server.
    ///
    /// - Parameters:
    ///   - frame: The frame.
    ///   - request: The request that it belongs to; `nil` for an event.
    ///   - connection: The number of the connection.
    /// - Returns: The reply.
    static func reply(_ frame: Frame, to request: Request?, connection: Int) -> Reply
}

extension ProxiedProtocol {
    package static func hasReply(_ request: Request) -> Bool { true }
}

/// One message of a ``ProxiedProtocol``.
package protocol ProxiedFrame: Sendable {
    /// The whole message, as it was sent.
    var bytes: [UInt8] { get }
}
