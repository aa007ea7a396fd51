import NIOCore
import NIOEmbedded
import NetworkSupport
import NetworkTestSupport
import TestSupport

/// Gives the cluster's name the addresses of both servers, and each connection a pipeline for the handlers of HTTP.
struct PipelineDialer: Dialer {
    let network: SimulatedDialer
    let eventLoop: SimulatedEventLoop

    func resolve(_ name: ServerName) -> EventLoopFuture<[Endpoint]> {
        eventLoop.makeSucceededFuture(["s0", "s1"].map { Endpoint(name: .host(HostAddress(host: $0, port: 443))) })
    }

    func open(_ endpoint: Endpoint, _ receiver: TransportReceiver) -> EventLoopFuture<any Transport> {
        let channel = NIOLoopBoundBox<EmbeddedChannel?>(nil, eventLoop: eventLoop)
        let forwarding = TransportReceiver(
            onBytes: { channel.value?.pipeline.fireChannelRead($0) },
            onEnd: receiver.onEnd
        )
        return network.open(endpoint, forwarding).map { PipelineTransport(link: $0, channel: channel) }
    }
}

private struct PipelineTransport: Transport {
    let link: any Transport
    let channel: NIOLoopBoundBox<EmbeddedChannel?>

    func write(_ bytes: ByteBuffer) { link.write(bytes) }

    func close() {
        link.close()
        let closed = channel.value.take()
        // That removes the handlers.
        channel.eventLoop.execute { closed?.embeddedEventLoop.run() }
    }

    func install(_ handlers: [any ChannelHandler]) -> any Channel {
        let embedded = EmbeddedChannel(handlers: [LinkWriter(self)] + handlers)
        channel.value = embedded
        return embedded
    }
}

/// The socket of a pipeline.
private final class LinkWriter: ChannelOutboundHandler {
    typealias OutboundIn = IOData

    private let transport: PipelineTransport
    private var pending = ByteBuffer()

    init(_ transport: PipelineTransport) { self.transport = transport }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        if case .byteBuffer(let bytes) = Self.unwrapOutboundIn(data) { pending.writeImmutableBuffer(bytes) }
        promise?.succeed()
    }

    func flush(context: ChannelHandlerContext) { transport.write(exchange(&pending, with: ByteBuffer())) }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        transport.close()
        context.close(mode: mode, promise: promise)
    }
}
