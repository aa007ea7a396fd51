import DistributedLocks
import NIOCore
import NIOHTTP1
import NetworkSupport
import Synchronization

/// One HTTP/1.1 connection to the API server, with one request at a time. Errors are `ConnectionFailure` or
/// `CancellationError`.
///
/// A timeout, a cancellation or any other failure closes the connection for good. So a late reply is never taken for
/// that of the next request.
final class HTTPConnection: ChannelInboundHandler, Sendable {
    typealias InboundIn = HTTPClientResponsePart
    /// Receives a streamed reply on the event loop: an empty buffer when it begins, then each line.
    typealias LineReader = @Sendable (ByteBuffer) -> Void

    struct Response: Sendable {
        let head: HTTPResponseHead
        var body = ByteBuffer()
    }

    private struct State {
        /// Set while the connection is being opened.
        var opener: NIOLoopBound<ConnectionOpener>?
        var channel: (any Channel)?
        var endpoint: Endpoint?
        var failure: ConnectionFailure?
        /// Opens when connecting, or the current request, has ended.
        var done = Latch<Void>()
        /// Whether a request awaits its reply. Anything that arrives at another time ends the connection.
        var isAwaited = false
        var response: Response?
        var onLine: LineReader?
    }

    /// The size limit of a body, or of one line of a stream.
    private static let longestReply = 16 << 20

    let tls: ServerTLS?
    private let platform: ClientPlatform
    private let timers: Timers
    private let state = Mutex(State())

    init(tls: ServerTLS?, on platform: ClientPlatform, timers: Timers) {
        (self.tls, self.platform, self.timers) = (tls, platform, timers)
    }

    var isOpen: Bool { state.withLock { $0.channel != nil } }

    func open(_ address: HostAddress, by dialer: any Dialer, until deadline: LeaseClock.Instant) async throws {
        let timeout = platform.clock.now.duration(to: deadline)
        platform.executor.onLoop { [self] in
            let opener = ConnectionOpener(
                to: .host(address),
                timeout: timeout,
                tlsScheme: "https",
                on: platform.dialing(by: dialer),
                timers: timers,
                receiver: TransportReceiver(onBytes: { _ in }, onEnd: { self.end($0) })
            )
            let bound = NIOLoopBound(opener, eventLoop: platform.executor.eventLoop)
            let isWanted = state.withLock { state in
                if state.failure == nil { state.opener = bound }
                return state.failure == nil
            }
            if isWanted { opener.start(opened) }
        }
        try await wait(until: deadline)
        if let failure = state.withLock({ $0.failure }) { throw failure }
    }

    private func opened(_ result: Result<ConnectionOpener.Opened, ConnectionFailure>) {
        do {
            let winner = try result.get()
            let endpoint = winner.endpoint
            let decoder = Self.handler(for: HTTPResponseDecoder())
            let channel = try winner.transport.install([HTTPRequestEncoder(), decoder, self])
            let (failure, done) = state.withLock { state in
                state.opener = nil
                state.channel = channel
                state.endpoint = endpoint
                return (state.failure, state.done)
            }
            if let failure { end(failure) } else { done.open(()) }
        } catch {
            end(error)
        }
    }

    /// Not inlined, so that the decoder's metadata is complete before the handler's is made. The Swift 6.3 runtime
    /// crashes if it checks a conformance of a root class whose generic arguments another thread is still completing.
    @inline(never)
    private static func handler(for decoder: HTTPResponseDecoder) -> any ChannelHandler {
        ByteToMessageHandler(decoder)
    }

    /// Sends a request, and waits for the end of its reply. With `onLine`, the body of a 200 is streamed to it.
    func send(_ head: HTTPRequestHead, body: String?, until deadline: LeaseClock.Instant, onLine: LineReader?)
        async throws -> Response
    {
        let channel = try state.withLock { state in
            if let failure = state.failure { throw failure }
            (state.done, state.isAwaited, state.response, state.onLine) = (Latch(), true, nil, onLine)
            return state.channel
        }
        platform.executor.onLoop {
            guard let pipeline = channel?.pipeline.syncOperations else { return }
            pipeline.write(NIOAny(HTTPClientRequestPart.head(head)), promise: nil)
            if let body {
                pipeline.write(NIOAny(HTTPClientRequestPart.body(.byteBuffer(ByteBuffer(string: body)))), promise: nil)
            }
            pipeline.writeAndFlush(NIOAny(HTTPClientRequestPart.end(nil)), promise: nil)
        }
        try await wait(until: deadline)
        return try state.withLock { state in
            state.onLine = nil
            guard !state.isAwaited, let response = state.response.take() else { throw state.failure ?? Self.closed }
            return response
        }
    }

    private func wait(until deadline: LeaseClock.Instant) async throws {
        let ticket = timers.schedule(at: deadline) { self.end(ConnectionFailure(.passing, "no answer in time")) }
        defer { timers.cancel(ticket) }
        do { try await state.withLock { $0.done }.value() } catch {
            close()
            throw error
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var (lines, done) = ([ByteBuffer](), Latch<Void>?.none)
        let (onLine, isValid, keepsAlive) = state.withLock { state -> (LineReader?, Bool, Bool) in
            guard state.isAwaited, state.failure == nil else { return (nil, false, false) }
            switch Self.unwrapInboundIn(data) {
            case .head(let head):
                (state.response, lines) = (Response(head: head), [ByteBuffer()])
                if head.status != .ok { state.onLine = nil }
            case .body(var bytes):
                while state.onLine != nil, let end = bytes.readableBytesView.firstIndex(of: UInt8(ascii: "\n")),
                    let last = bytes.readSlice(length: end + 1 - bytes.readerIndex), var line = state.response?.body
                {
                    state.response?.body = ByteBuffer()
                    line.writeImmutableBuffer(last)
                    lines.append(line)
                }
                state.response?.body.writeBuffer(&bytes)
            case .end: (state.isAwaited, done) = (false, state.done)
            }
            let isValid = state.response?.body.readableBytes ?? 0 <= Self.longestReply
            return (state.onLine, isValid, done == nil || state.response?.head.isKeepAlive == true)
        }
        guard isValid else { return end(ConnectionFailure(.failed, "the reply is too long, or was not requested")) }
        for line in lines { onLine?(line) }
        if !keepsAlive { close() }
        done?.open(())
    }

    private static let closed = ConnectionFailure(.passing, "the connection was closed")

    func close() { end(Self.closed) }

    /// Closes the connection, and wakes the caller. Only the first failure is kept.
    private func end(_ error: any Error) {
        let failure = ConnectionFailure(dialing: error, tlsScheme: "https")
        let (opener, channel, done) = state.withLock { state in
            state.failure = state.failure ?? state.endpoint.map { failure.at("\($0)") } ?? failure
            return (state.opener.take(), state.channel.take(), state.done)
        }
        if let opener { platform.executor.onLoop { opener.value.stop() } }
        if let channel { platform.executor.onLoop { channel.close(promise: nil) } }
        done.open(())
    }
}
