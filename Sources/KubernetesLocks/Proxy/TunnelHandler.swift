import NIOCore
import NetworkSupport

/// Runs a ``TunnelHandshake`` with a proxy on a NIO channel, and then passes all bytes through.
///
/// The handlers behind it see none of the handshake. For them the channel becomes active only when the tunnel is
/// established, so TLS with the server starts then.
final class TunnelHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private enum Stage {
        case negotiating, established, failed
    }

    private var handshake: any TunnelHandshake
    private var stage = Stage.negotiating
    private var reply: [UInt8] = []

    init(_ handshake: any TunnelHandshake) {
        self.handshake = handshake
    }

    func channelActive(context: ChannelHandlerContext) {
        send(handshake.firstMessage, context)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch stage {
        case .negotiating: read(Self.unwrapInboundIn(data), context)
        case .established: context.fireChannelRead(data)
        case .failed: break
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        // Earlier events are dropped: the end of the TLS handshake with the proxy must not be taken for that with the
        // server.
        if stage == .established { context.fireUserInboundEventTriggered(event) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard stage == .negotiating else { return context.fireErrorCaught(error) }
        var failure = ConnectionFailure(dialing: error, tlsScheme: "https")
        failure.reason = "at the proxy: \(failure.reason)"
        fail(failure, context)
    }

    func channelInactive(context: ChannelHandlerContext) {
        if stage == .negotiating { fail(ConnectionFailure(.passing, "the proxy closed the connection"), context) }
        context.fireChannelInactive()
    }

    private func read(_ bytes: ByteBuffer, _ context: ChannelHandlerContext) {
        reply += bytes.readableBytesView
        do {
            switch try handshake.read(reply) {
            case .wait: break
            case .send(let message): send(message, context)
            case .established:
                stage = .established
                context.fireChannelActive()
            }
        } catch {
            fail(error, context)
        }
    }

    private func send(_ message: [UInt8], _ context: ChannelHandlerContext) {
        reply = []
        context.writeAndFlush(Self.wrapOutboundOut(ByteBuffer(bytes: message)), promise: nil)
    }

    private func fail(_ failure: ConnectionFailure, _ context: ChannelHandlerContext) {
        stage = .failed
        context.fireErrorCaught(failure)
    }
}
