import DistributedLocks
import NIOCore
import NetworkSupport

/// Connects to one server through a proxy. Its endpoints have the name of the server, and the addresses of the proxy.
struct ProxyDialer: Dialer {
    private let proxy: Proxy
    private let server: HostAddress
    private let toProxy: ChannelDialer
    private let toServer: ChannelDialer

    init(_ proxy: Proxy, to server: HostAddress, _ given: KubernetesConfiguration, on platform: ClientPlatform)
        throws(LockError)
    {
        self.proxy = proxy
        self.server = server
        var configuration = given
        // Ends before the caller's own timeout, whose message would not name the proxy.
        configuration.requestTimeout = given.requestTimeout * 4 / 5
        toServer = try ChannelDialer(configuration, eventLoop: platform.executor.eventLoop)
        // client-go uses the cluster's settings for the proxy too.
        configuration.tls = proxy.scheme == .https ? given.tls ?? ServerTLS() : nil
        toProxy = try ChannelDialer(configuration, eventLoop: platform.executor.eventLoop, resolver: platform.resolver)
    }

    func resolve(_ name: ServerName) -> EventLoopFuture<[Endpoint]> {
        toProxy.resolve(.host(proxy.address))
            .map { found in found.map { Endpoint(name: name, address: $0.address) } }
            .flatMapErrorThrowing { throw failure($0) }
    }

    func open(_ endpoint: Endpoint, _ receiver: TransportReceiver) -> EventLoopFuture<any Transport> {
        let opened = toServer.open(endpoint, receiver) { channel in
            try toProxy.encrypt(channel, to: proxy.address.host)
            try channel.pipeline.syncOperations.addHandler(TunnelHandler(proxy.makeHandshake(to: server)))
        }
        return opened.flatMapErrorThrowing { throw failure($0) }
    }

    private func failure(_ error: any Error) -> ConnectionFailure {
        var failure = ConnectionFailure(dialing: error, tlsScheme: "https")
        failure.reason = "through the proxy \(proxy.address) of \(proxy.source): \(failure.reason)"
        return failure.at("\(server)")
    }
}
