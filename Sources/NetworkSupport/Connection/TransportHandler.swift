import NIOCore
import NIOTLS

/// The end of the pipeline of a ``ChannelTransport``. Lives on the event loop of its channel.
final class TransportHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let receiver: TransportReceiver
    private let isEncrypted: Bool
    private let upgrade: ChannelTransport.Upgrade?
    private let words: NetworkErrorText
    /// Completed once bytes can be sent; failed by the dialer if the connection cannot be opened.
    private var opened: EventLoopPromise<any Transport>?
    private var isActive = false
    private var failure: ConnectionFailure?
    private var hasEnded = false

    init(
        _ receiver: TransportReceiver,
        isEncrypted: Bool,
        upgrade: ChannelTransport.Upgrade?,
        opened: EventLoopPromise<any Transport>,
        words: NetworkErrorText
    ) {
        self.receiver = receiver
        self.isEncrypted = isEncrypted
        self.upgrade = upgrade
        self.opened = opened
        self.words = words
    }

    func channelActive(context: ChannelHandlerContext) {
        isActive = true
        if !isEncrypted { succeed(context) }
        context.fireChannelActive()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .handshakeCompleted? = event as? TLSUserEvent { succeed(context) }
        context.fireUserInboundEventTriggered(event)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        receiver.onBytes(unwrapInboundIn(data))
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        failure = failure ?? ConnectionFailure(error, words)
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        var closed = ConnectionFailure(.passing, "the server closed the connection")
        closed.isClosedByServer = true
        end(closed)
        context.fireChannelInactive()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        end(ConnectionFailure(.passing, "the connection was closed"))
    }

    private func succeed(_ context: ChannelHandlerContext) {
        opened.take()?.succeed(ChannelTransport(channel: context.channel, isEncrypted: isEncrypted, upgrade: upgrade))
    }

    private func end(_ cause: ConnectionFailure) {
        // Before the connection is active, the attempt to open it reports the failure.
        guard isActive, !hasEnded else { return }
        hasEnded = true
        let failure = failure ?? cause
        if let opened = opened.take() { opened.fail(failure) } else { receiver.onEnd(failure) }
    }
}
