import DistributedLocks
import NIOCore
import NIOHTTP1
import NetworkSupport
import Synchronization

/// One HTTP/1.1 connection to the Kubernetes API server. The caller sends only one request at a time. Errors are
/// `CancellationError` or `ConnectionFailure`, whose kind `passing` means transient: a later attempt may succeed.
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
        /// A one-shot signal that wakes the caller when connecting, or the current request, has succeeded or failed.
        var done = Latch<Void>()
        /// Whether a request awaits its reply. Anything that arrives at another time ends the connection.
        var isAwaited = false
        /// The reply so far. While it is streamed, its body holds only the unfinished line.
        var response: Response?
        var onLine: LineReader?
        var hasSent = false
    }

    /// The size limit of a body, or of one line of a stream.
    private static let longestReply = 16 << 20

    /// The TLS settings of the dialer, which does the handshake. The pool drops the connection when they change.
    let tls: ServerTLS?
    private let platform: ClientPlatform
    private let timers: Timers
    private let onLoss: @Sendable (HTTPConnection) -> Void
    private let state = Mutex(State())

    /// `onLoss` is called if the server or the network ends the connection.
    init(
        tls: ServerTLS?,
        on platform: ClientPlatform,
        timers: Timers,
        onLoss: @escaping @Sendable (HTTPConnection) -> Void
    ) {
        (self.tls, self.platform, self.timers) = (tls, platform, timers)
        self.onLoss = onLoss
    }

    var isOpen: Bool { state.withLock { $0.channel != nil } }
    /// Whether the connection has ever carried a request.
    var hasSent: Bool { state.withLock { $0.hasSent } }

    func open(_ address: HostAddress, by dialer: any Dialer, until deadline: LeaseClock.Instant) async throws {
        let timeout = platform.clock.now.duration(to: deadline)
        platform.executor.onLoop { [self] in
            let opener = ConnectionOpener(
                to: .host(address),
                timeout: timeout,
                // Only for the texts of errors.
                tlsScheme: "https",
                on: platform.dialing(by: dialer),
                timers: timers,
                // After `install`, the bytes go to `channelRead`, and the receiver gets only the end of the connection.
                receiver: TransportReceiver(onBytes: { _ in }, onEnd: { self.transportEnded($0) })
            )
            let bound = NIOLoopBound(opener, eventLoop: platform.executor.eventLoop)
            let isWanted = state.withLock { state in
                if state.failure == nil { state.opener = bound }
                return state.failure == nil
            }
            if isWanted { opener.start(opened) }
        }
        try await wait(until: deadline, resolving: .host(address))
        if let failure = state.withLock({ $0.failure }) { throw failure }
    }

    private func opened(_ result: Result<ConnectionOpener.Opened, ConnectionFailure>) {
        do {
            // The opener tries the host's addresses, and the first to connect wins.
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

    /// Works around a race in the Swift 6.3 runtime, which crashes if it checks a conformance of a root class (here
    /// `ByteToMessageHandler`) whose generic arguments another thread is still completing. Since this function is not
    /// inlined, the decoder's type metadata is complete before the handler's is made.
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
            state.hasSent = true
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
            // A complete reply counts even if the connection has closed since, as it does without keep-alive.
            guard !state.isAwaited, let response = state.response.take() else { throw state.failure ?? Self.closed }
            return response
        }
    }

    /// `name` is given if its lookup is part of the wait.
    private func wait(until deadline: LeaseClock.Instant, resolving name: ServerName? = nil) async throws {
        let ticket = timers.schedule(at: deadline) { [self] in
            let slowLookup = name.flatMap { platform.lookups.failure(of: [$0]) }
            end(slowLookup ?? ConnectionFailure(.passing, "no answer in time"))
        }
        defer { timers.cancel(ticket) }
        do { try await state.withLock { $0.done }.value() } catch {
            close()
            throw error
        }
    }

    /// Adds a part to the reply under the mutex, and then acts outside it. `lines` are for the `LineReader`, and `done`
    /// is set only at the end of the reply. `isValid` is false for data that is unrequested or too long. `keepsAlive`
    /// is false only if a complete reply forbids reusing the connection.
    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var (lines, done) = ([ByteBuffer](), Latch<Void>?.none)
        let (onLine, isValid, keepsAlive) = state.withLock { state -> (LineReader?, Bool, Bool) in
            guard state.isAwaited, state.failure == nil else { return (nil, false, false) }
            switch Self.unwrapInboundIn(data) {
            case .head(let head):
                // The empty buffer announces the stream. The body of an error is not streamed, but collected.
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

    private func transportEnded(_ failure: ConnectionFailure) {
        let isLoss = state.withLock { $0.failure == nil }
        end(failure)
        if isLoss { onLoss(self) }
    }

    /// Closes the connection, and wakes the caller. Only the first failure is kept.
    private func end(_ error: any Error) {
        // A `ConnectionFailure` passes through this initializer unchanged. `at` adds the server's address.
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
