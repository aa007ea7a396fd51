import DistributedLocks
import NIOCore
import NIOSSL
import NIOTLS

/// The end of the pipeline of a ``ChannelTransport``. Lives on the event loop of its channel.
final class TransportHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let receiver: TransportReceiver
    private let isEncrypted: Bool
    private let upgrade: ChannelTransport.Upgrade?
    private let timeout: Duration
    private let words: NetworkErrorText
    /// Completed once bytes can be sent; failed by the dialer if the connection cannot be opened.
    private var opened: EventLoopPromise<any Transport>?
    private var timer: Scheduled<Void>?
    private var isActive = false
    private var failure: ConnectionFailure?
    private var hasEnded = false

    init(
        _ receiver: TransportReceiver,
        isEncrypted: Bool,
        upgrade: ChannelTransport.Upgrade?,
        opened: EventLoopPromise<any Transport>,
        timeout: Duration,
        words: NetworkErrorText
    ) {
        self.receiver = receiver
        self.isEncrypted = isEncrypted
        self.upgrade = upgrade
        self.opened = opened
        self.timeout = timeout
        self.words = words
    }

    func handlerAdded(context: ChannelHandlerContext) {
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(timeout)) { [self] in
            abort(ConnectionFailure(.passing, "no answer within \(timeout.shortText)"), context)
        }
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
        guard isActive else { return abort(ConnectionFailure(error, words), context) }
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
        timer.take()?.cancel()
        opened.take()?.succeed(ChannelTransport(channel: context.channel, isEncrypted: isEncrypted, upgrade: upgrade))
    }

    /// Ends the attempt to open the connection.
    private func abort(_ cause: ConnectionFailure, _ context: ChannelHandlerContext) {
        guard let opened = opened.take() else { return }
        hasEnded = true
        opened.fail(failure ?? cause)
        // Past the handlers of TLS, which would wait for the close_notify of a silent peer.
        let outermost = try? context.pipeline.syncOperations.context(handlerType: NIOSSLClientHandler.self)
        (outermost ?? context).close(promise: nil)
    }

    private func end(_ cause: ConnectionFailure) {
        timer.take()?.cancel()
        // Before the connection is active, the attempt to open it reports the failure.
        guard isActive, !hasEnded else { return }
        hasEnded = true
        let failure = failure ?? cause
        if let opened = opened.take() { opened.fail(failure) } else { receiver.onEnd(failure) }
    }
}
