import DistributedLocks
import NIOCore
import NetworkSupport

/// Connects to one server through a proxy: TCP to the proxy, TLS with it for `https`, the tunnel handshake, and then
/// TLS with the server.
///
/// Its endpoints have the addresses of the proxy, but the name of the server, for which the certificate is verified.
/// The proxy resolves that name. Each failure names the proxy.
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
        // This timeout ends before the caller's own, whose message would not name the proxy.
        configuration.requestTimeout = given.requestTimeout * 4 / 5
        toServer = try ChannelDialer(configuration, eventLoop: platform.executor.eventLoop)
        // As in client-go, the cluster's TLS settings apply to the proxy too.
        configuration.tls = proxy.scheme == .https ? given.tls ?? ServerTLS() : nil
        toProxy = try ChannelDialer(configuration, eventLoop: platform.executor.eventLoop, resolver: platform.lookups)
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
