import NIOCore
import NIOPosix
import TestSupport

/// An address at which no good server is, in one of several ways.
package enum BadServer: CaseIterable, Sendable {
    /// No server listens.
    case refuses
    /// Connections are accepted, and nothing is ever said.
    case silent
    /// Connections are accepted and closed.
    case hangsUp
    /// What is said is no protocol of ours.
    case nonsense

    /// Serves as long as the body runs.
    ///
    /// - Parameters:
    ///   - address: The address of IP version 4.
    ///   - port: The port.
    ///   - body: What to do meanwhile.
    /// - Throws: What the body throws, or if there is no port.
    package func serve(at address: String, _ port: Int, _ body: () async throws -> Void) async throws {
        if self == .refuses { return try await body() }
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelInitializer { [self] channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(BadServerHandler(self))
                }
            }
            .bind(host: address, port: port).get()
        try await withCleanup({ try await listener.close().get() }, body)
    }
}

private final class BadServerHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let kind: BadServer

    init(_ kind: BadServer) { self.kind = kind }

    func channelActive(context: ChannelHandlerContext) {
        if kind == .hangsUp { context.close(promise: nil) }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard kind == .nonsense else { return }
        context.writeAndFlush(
            wrapOutboundOut(ByteBuffer(string: "HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n")),
            promise: nil
        )
    }
}
