import DistributedLocks
import NIOCore
import NIOPosix
import TestSupport

/// Serves ``SimulatedServers`` on loopback ports, one for each server, in real time.
package final class LoopbackServers<Servers: SimulatedServers & SendableMetatype>: Sendable {
    /// The ports, in the order of the servers.
    package let ports: [Int]
    private let core: NIOLoopBound<LoopbackCore<Servers>>
    private let eventLoop: any EventLoop
    private let listeners: [any Channel]

    private init(_ core: NIOLoopBound<LoopbackCore<Servers>>, _ eventLoop: any EventLoop, _ listeners: [any Channel]) {
        self.core = core
        self.eventLoop = eventLoop
        self.listeners = listeners
        ports = listeners.map { $0.localAddress?.port ?? 0 }
    }

    /// Serves as long as the body runs.
    ///
    /// - Parameters:
    ///   - count: How many servers there are.
    ///   - make: Makes the servers.
    ///   - body: Gets the servers, which are ready.
    /// - Returns: What the body returns.
    /// - Throws: What the body throws, or if there is no port.
    package static func with<Value>(
        count: Int,
        _ make: @escaping @Sendable () -> Servers,
        _ body: (LoopbackServers) async throws -> Value
    ) async throws -> Value {
        let eventLoop = MultiThreadedEventLoopGroup.singleton.next()
        let core = try await eventLoop.submit {
            NIOLoopBound(LoopbackCore(make(), eventLoop), eventLoop: eventLoop)
        }.get()
        var listeners: [any Channel] = []
        for index in 0..<count {
            let bootstrap = ServerBootstrap(group: eventLoop)
                .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
                .childChannelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try channel.pipeline.syncOperations.addHandler(LoopbackHandler(core.value, index))
                    }
                }
            listeners.append(try await bootstrap.bind(host: "127.0.0.1", port: 0).get())
        }
        let server = LoopbackServers(core, eventLoop, listeners)
        return try await withCleanup({ await server.end() }) { try await body(server) }
    }

    private func end() async {
        for listener in listeners { try? await listener.close().get() }
        try? await eventLoop.submit { [core] in core.value.end() }.get()
    }

    /// The addresses for clients: host and port of all servers.
    package var addresses: String { ports.map { "127.0.0.1:\($0)" }.joined(separator: ",") }

    /// Looks at the servers, or does something to them; what comes out goes to the clients at once.
    ///
    /// - Parameter body: What to do.
    /// - Returns: What the body returns.
    /// - Throws: What the body throws.
    @discardableResult
    package func command<Value: Sendable>(_ body: @escaping @Sendable (Servers) throws -> Value) async throws -> Value {
        try await eventLoop.submit { [core] in try core.value.command(body) }.get()
    }
}

/// What there is on the event loop.
private final class LoopbackCore<Servers: SimulatedServers & SendableMetatype> {
    private let servers: Servers
    private let eventLoop: any EventLoop
    private let start = LeaseClock.continuous.now
    private var channels: [Int: any Channel] = [:]
    private var wake: (at: LeaseClock.Instant, task: Scheduled<Void>)?
    private var isEnded = false

    init(_ servers: Servers, _ eventLoop: any EventLoop) {
        self.servers = servers
        self.eventLoop = eventLoop
    }

    private var now: LeaseClock.Instant { .init(offset: start.duration(to: LeaseClock.continuous.now)) }

    func command<Value>(_ body: (Servers) throws -> Value) throws -> Value {
        defer { flush() }
        servers.advance(to: now)
        return try body(servers)
    }

    /// A client has come.
    ///
    /// - Returns: The number of its connection; `nil` if it is not let in.
    func accept(_ channel: any Channel, _ server: Int) -> Int? {
        guard !isEnded, let connection = servers.connect(to: server) else { return nil }
        channels[connection] = channel
        return connection
    }

    func receive(_ bytes: ByteBuffer, on connection: Int) {
        servers.receive(bytes, on: connection, at: now)
        flush()
    }

    func clientClosed(_ connection: Int) {
        channels[connection] = nil
        servers.clientClosed(connection)
    }

    func end() {
        isEnded = true
        wake?.task.cancel()
        for channel in channels.values { channel.close(promise: nil) }
    }

    private func flush() {
        for output in servers.takeOutputs() {
            guard let channel = channels[output.connection] else { continue }
            switch output.kind {
            case .bytes(let bytes): channel.writeAndFlush(bytes, promise: nil)
            case .closed:
                channels[output.connection] = nil
                channel.close(promise: nil)
            }
        }
        schedule()
    }

    private func schedule() {
        guard !isEnded, let next = servers.nextWake, next != wake?.at else { return }
        wake?.task.cancel()
        let delay = max(.zero, now.duration(to: next))
        let core = NIOLoopBound(self, eventLoop: eventLoop)
        let task = eventLoop.scheduleTask(in: .nanoseconds(Int64(delay / .nanoseconds(1)))) { core.value.passTime() }
        wake = (next, task)
    }

    private func passTime() {
        wake = nil
        servers.advance(to: now)
        flush()
    }
}

/// One connection.
private final class LoopbackHandler<Servers: SimulatedServers & SendableMetatype>: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let core: LoopbackCore<Servers>
    private let server: Int
    private var connection: Int?

    init(_ core: LoopbackCore<Servers>, _ server: Int) {
        self.core = core
        self.server = server
    }

    func channelActive(context: ChannelHandlerContext) {
        connection = core.accept(context.channel, server)
        if connection == nil { context.close(promise: nil) }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if let connection { core.receive(unwrapInboundIn(data), on: connection) }
    }

    func channelInactive(context: ChannelHandlerContext) {
        if let connection { core.clientClosed(connection) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}
