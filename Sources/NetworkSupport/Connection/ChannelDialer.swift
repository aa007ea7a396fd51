package import DistributedLocks
package import NIOCore
import NIOPosix
import NIOSSL

/// Opens real connections.
package struct ChannelDialer: Dialer {
    private let eventLoop: any EventLoop
    private let resolver: any Resolver
    private let timeout: Duration
    private let words: NetworkErrorText
    private let tls: TLSClient?
    private let negotiatesTLS: Bool
    private let mapped: [HostAddress: HostAddress]

    /// Makes the dialer of a configuration.
    ///
    /// - Throws: `LockError.invalid` if the files that TLS needs cannot be used.
    package init<Configuration: ServerConfiguration>(
        _ configuration: Configuration,
        eventLoop: any EventLoop,
        resolver: any Resolver = SystemResolver()
    ) throws(LockError) {
        self.eventLoop = eventLoop
        self.resolver = resolver
        timeout = configuration.attemptTimeout
        words = NetworkErrorText(tlsScheme: Configuration.tlsScheme)
        tls = try configuration.tls.map(TLSClient.init)
        negotiatesTLS = Configuration.negotiatesTLS
        mapped = (configuration as? any AddressMapping)?.mappedAddresses ?? [:]
    }

    /// The addresses of a name; a socket of this machine is one.
    package func resolve(_ name: ServerName) -> EventLoopFuture<[Endpoint]> {
        guard case .host(let host) = name else { return eventLoop.makeSucceededFuture([Endpoint(name: name)]) }
        return resolver.resolve(mapped[host] ?? host, on: eventLoop).map { addresses in
            addresses.map { Endpoint(name: name, address: $0) }
        }
    }

    /// Opens a connection, and waits for the TLS handshake unless the protocol negotiates TLS.
    package func open(_ endpoint: Endpoint, _ receiver: TransportReceiver) -> EventLoopFuture<any Transport> {
        open(endpoint, receiver) { _ in }
    }

    /// The same through a tunnel. `addTunnel` adds the first handlers, which hold back `channelActive` until the tunnel
    /// is established, or fire an error. One timeout covers the connection, the tunnel and the TLS handshake.
    package func open(
        _ endpoint: Endpoint,
        _ receiver: TransportReceiver,
        addTunnel: @escaping @Sendable (any Channel) throws -> Void
    ) -> EventLoopFuture<any Transport> {
        let promise = eventLoop.makePromise(of: (any Transport).self)
        let host = endpoint.addresses.first?.host
        let upgrade = negotiatesTLS ? tls.flatMap { tls in host.map { (tls, $0) } } : nil
        let handler = TransportHandler(
            receiver,
            isEncrypted: tls != nil && !negotiatesTLS,
            upgrade: upgrade,
            opened: promise,
            timeout: timeout,
            words: words
        )
        let bound = NIOLoopBound(handler, eventLoop: eventLoop)
        let bootstrap = ClientBootstrap(group: eventLoop)
            .connectTimeout(TimeAmount(timeout))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try ClientSocket.prepare(channel)
                    try addTunnel(channel)
                    if let host, !negotiatesTLS { try encrypt(channel, to: host) }
                    try channel.pipeline.syncOperations.addHandler(bound.value)
                }
            }
        connect(bootstrap, to: endpoint).whenFailure { promise.fail($0) }
        return promise.futureResult
    }

    /// Adds TLS to the end of a pipeline, if the configuration has it.
    package func encrypt(_ channel: any Channel, to host: String) throws {
        do {
            try tls?.encrypt(channel, to: host)
        } catch let error as LockError {
            // The files were in order when the store was opened; they may be in the middle of an exchange.
            throw ConnectionFailure(.passing, "\(error)")
        }
    }

    private func connect(_ bootstrap: ClientBootstrap, to endpoint: Endpoint) -> EventLoopFuture<any Channel> {
        switch (endpoint.address, endpoint.name) {
        case (let address?, _): bootstrap.connect(to: address)
        case (nil, .unixSocket(let path)): bootstrap.connect(unixDomainSocketPath: path)
        case (nil, .host(let host)): bootstrap.connect(host: host.host, port: host.port)
        }
    }
}

/// A real connection.
struct ChannelTransport: Transport {
    typealias Upgrade = (tls: TLSClient, host: String)

    let channel: any Channel
    /// Whether the bytes on the socket are not those that are written.
    let isEncrypted: Bool
    /// What ``startTLS()`` needs.
    let upgrade: Upgrade?

    var peerCertificate: [UInt8]? {
        try? channel.pipeline.syncOperations.handler(type: NIOSSLClientHandler.self).peerCertificate?.toDERBytes()
    }

    var localAddress: HostAddress? {
        guard let address = channel.localAddress, let host = address.ipAddress, let port = address.port else {
            return nil
        }
        return HostAddress(host: host, port: port)
    }

    func startTLS() throws(ConnectionFailure) {
        guard let (tls, host) = upgrade else { throw ConnectionFailure(.unusable, "TLS is not configured") }
        do {
            let reader = try channel.pipeline.syncOperations.handler(type: TransportHandler.self)
            try tls.encrypt(channel, to: host, at: .before(reader))
        } catch {
            throw ConnectionFailure(.passing, "\(error)")
        }
    }

    func write(_ bytes: ByteBuffer) { channel.writeAndFlush(bytes, promise: nil) }

    func close() { channel.close(promise: nil) }

    func makeDirectSocket() -> DirectSocket? {
        guard !isEncrypted, upgrade == nil else { return nil }
        // It fails if the channel is closed already.
        return try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) {
            DirectSocket(copyOf: $0)
        } ?? nil
    }

    func install(_ handlers: [any ChannelHandler]) throws -> any Channel {
        let last = try channel.pipeline.syncOperations.handler(type: TransportHandler.self)
        try channel.pipeline.syncOperations.addHandlers(handlers, position: .before(last))
        return channel
    }
}
