import NIOCore
import NIOPosix
import NIOSSL
import TestSupport

/// A server on loopback that plays a proxy, and then the server behind it. After its last step it is silent.
struct ScriptedPeer: Sendable {
    enum Step: Sendable {
        /// Starts TLS, with this chain.
        case tls([TestChain])
        /// Answers exactly this message, and closes the connection after any other.
        case expect([UInt8], reply: [UInt8])
        case echo
    }

    let port: Int
    /// How many of its connections have ended.
    let closed: Shared<Int>

    static func with<Value>(_ steps: [Step], _ body: (ScriptedPeer) async throws -> Value) async throws -> Value {
        let closed = Shared(0)
        let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton).childChannelInitializer {
            channel in
            channel.closeFuture.whenComplete { _ in closed.withLock { $0 += 1 } }
            return channel.eventLoop.makeCompletedFuture {
                try channel.pipeline.syncOperations.addHandlers(steps.map(handler))
            }
        }
        let listener = try await bootstrap.bind(host: "127.0.0.1", port: 0).get()
        defer { listener.close(promise: nil) }
        return try await body(ScriptedPeer(port: listener.localAddress?.port ?? 0, closed: closed))
    }

    private static func handler(for step: Step) throws -> any ChannelHandler {
        switch step {
        case .tls(let chain):
            let certificates = try chain.map { try NIOSSLCertificate(bytes: Array($0.pem.utf8), format: .pem) }
            let configuration = TLSConfiguration.makeServerConfiguration(
                certificateChain: certificates.map { .certificate($0) },
                privateKey: .privateKey(try NIOSSLPrivateKey(bytes: Array(TestChain.key.utf8), format: .pem))
            )
            return NIOSSLServerHandler(context: try NIOSSLContext(configuration: configuration))
        case .expect(let message, let reply): return ExchangeHandler(message, reply: reply)
        case .echo: return EchoHandler()
        }
    }
}

private final class ExchangeHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private var missing: [UInt8]
    private let reply: [UInt8]

    init(_ message: [UInt8], reply: [UInt8]) {
        missing = message
        self.reply = reply
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !missing.isEmpty else { return context.fireChannelRead(data) }
        let bytes = Self.unwrapInboundIn(data).readableBytesView
        guard missing.starts(with: bytes) else { return context.close(promise: nil) }
        missing.removeFirst(bytes.count)
        if missing.isEmpty { context.writeAndFlush(NIOAny(ByteBuffer(bytes: reply)), promise: nil) }
    }
}

private final class EchoHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        context.writeAndFlush(data, promise: nil)
    }
}
