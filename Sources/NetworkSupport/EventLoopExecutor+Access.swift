import DistributedLocks
import NIOCore
import NIOPosix
import SystemCLibrary

extension EventLoopExecutor: EventLoopAccess {
    /// The most bytes of one read.
    private static let readSize = 16_384

    package func execute(_ action: @escaping @Sendable () -> Void) {
        eventLoop.execute(action)
    }

    package func read(_ descriptor: Int32, _ receive: @escaping @Sendable (ArraySlice<UInt8>) -> Bool) async {
        // SwiftNIO closes its descriptor, so it gets a copy. It also sets O_NONBLOCK, which both share.
        let flags = fcntl(descriptor, F_GETFL)
        guard let bootstrap = NIOPipeBootstrap(validatingGroup: eventLoop), flags >= 0 else { return }
        let copy = fcntl(descriptor, F_DUPFD_CLOEXEC, 0)
        guard copy >= 0 else { return }
        defer { _ = fcntl(descriptor, F_SETFL, flags) }
        let opening =
            bootstrap
            .channelOption(.maxMessagesPerRead, value: 1)
            .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: Self.readSize))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(InputHandler(receive))
                }
            }
            .takingOwnershipOfDescriptor(input: copy)
        // After a failure SwiftNIO may or may not have closed the copy. A leak is safer than a second close.
        guard let channel = try? await opening.get() else { return }
        await withTaskCancellationHandler {
            _ = try? await channel.closeFuture.get()
        } onCancel: {
            channel.close(promise: nil)
        }
    }
}

private final class InputHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let receive: (ArraySlice<UInt8>) -> Bool

    init(_ receive: @escaping (ArraySlice<UInt8>) -> Bool) {
        self.receive = receive
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = unwrapInboundIn(data).withUnsafeReadableBytes { Array($0) }
        // Close, and not only pause: after a hang-up, SwiftNIO reads a paused channel to its end.
        if !receive(bytes[...]) { context.close(promise: nil) }
    }
}
